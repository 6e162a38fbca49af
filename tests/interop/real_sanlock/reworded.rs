//! Copies of the installed sanlock and wdmd in which each line of the log has other words.

use super::says;
use crate::support::{SANLOCK, depth, folder, sample, sanlock_is_installed};
use scenarios::{Case, ProfileName, Scenario, run_case};
use std::ops::Range;
use std::path::Path;

/// Returns where a program, which is a 64-bit little-endian ELF file, has its constant strings: the section `.rodata`.
fn constants(program: &[u8]) -> Range<usize> {
    let number = |at: usize, size: usize| program[at..at + size].iter().rfold(0, |sum, byte| sum << 8 | *byte as usize);
    let header = |index: usize| number(0x28, 8) + index * number(0x3a, 2);
    let content = |header: usize| number(header + 24, 8)..number(header + 24, 8) + number(header + 32, 8);
    let names = &program[content(header(number(0x3e, 2)))];
    let mut headers = (0..number(0x3c, 2)).map(header);
    content(headers.find(|header| names[number(*header, 4)..].starts_with(b".rodata\0")).unwrap())
}

/// Changes the case of the letters in a format string, outside its conversions. The last word stays, because the linker
/// may use it as another string, too.
fn reword(text: &mut [u8]) {
    let last_word = text.iter().rposition(|byte| *byte == b' ').unwrap_or(0);
    let mut is_conversion = false;
    for byte in &mut text[..last_word] {
        if is_conversion {
            is_conversion = !byte.is_ascii_alphabetic() && *byte != b'%' || b"hlzj".contains(byte);
        } else if byte.is_ascii_alphabetic() {
            *byte ^= b'a' ^ b'A';
        } else {
            is_conversion = *byte == b'%';
        }
    }
}

/// Copies an installed program into a folder, and rewords its sentences. Texts with `=` are part of an answer, and one
/// text states the version of wdmd.
fn copy_reworded(name: &str, folder: &Path, line_of_log: &str) {
    let (original, copy) = (Path::new(SANLOCK).with_file_name(name), folder.join(name));
    let mut program = std::fs::read(&original).unwrap();
    let has_line = |program: &[u8]| program.windows(line_of_log.len()).any(|bytes| bytes == line_of_log.as_bytes());
    assert!(has_line(&program), "{name} has no {line_of_log:?}");
    let constants = constants(&program);
    for text in program[constants].split_mut(|byte| *byte == 0) {
        let is_text = text.iter().all(|byte| byte.is_ascii_graphic() || byte.is_ascii_whitespace());
        if is_text && !text.contains(&b'=') && !text.starts_with(b"wdmd version") {
            reword(text);
        }
    }
    assert!(!has_line(&program), "{name} still has {line_of_log:?}");
    std::fs::write(&copy, program).unwrap();
    std::fs::set_permissions(copy, original.metadata().unwrap().permissions()).unwrap();
}

#[test]
#[ignore = "slow"]
fn a_build_with_a_reworded_log_is_green_and_has_the_same_runs() {
    if !sanlock_is_installed() {
        return;
    }
    let here = &folder("real-reworded");
    copy_reworded("sanlock", here, "phase1 write mbal");
    copy_reworded("wdmd", here, "test_time %");
    let runs = depth("--only request-kills-the-holder:1", "one-host-id-in-one-second request-kills-the-holder");
    says(here, &format!("gate {runs} --sanlock ./sanlock --wdmd ./wdmd"), 0, "GREEN");
    let digests = |sanlock: &Path| {
        let external = Some(real::Sanlock::open(sanlock, Some(&sanlock.with_file_name("wdmd"))).unwrap().external());
        let digest = |name: &str| {
            let scenario = Scenario { external: external.clone(), ..Scenario::named(name).unwrap() };
            run_case(&Case::new(&scenario, ProfileName::Sanlock385, 1), &mut ()).digest
        };
        sample(["all-together", "add-and-remove-races", "no-watchdog"], 3).map(digest).collect::<Vec<_>>()
    };
    assert_eq!(digests(&here.join("sanlock")), digests(Path::new(SANLOCK)));
}
