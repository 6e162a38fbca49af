//! Turns the words of a drill into the arguments of a function of sanlock's libraries: numbers, and pointers to C
//! structures in the client's memory for arguments. `real/drills/README.md` lists the words.

use crate::protocol::{encode_u32s, encode_u64s, padded};
use crate::system::call::{DISKS, FUNCTION_ARGUMENTS};

const MIB: u64 = 1 << 20;

/// Parses a number of a drill, decimal or with `0x`.
pub(super) fn number(word: &str) -> i64 {
    let parsed = word.strip_prefix("0x").map_or_else(|| word.parse(), |digits| i64::from_str_radix(digits, 16));
    parsed.unwrap_or_else(|_| panic!("expected a number in a drill, found {word}"))
}

/// Encodes a call of a function for a library client whose memory for arguments is at `address`. `value_of` returns the
/// number for which a word stands, such as a kept result.
pub(super) fn encode_call(name: &str, words: &[&str], address: i64, value_of: &dyn Fn(&str) -> Option<i64>) -> Vec<u8> {
    let mut memory = Vec::new();
    let mut place = |bytes: Vec<u8>| {
        let at = address + memory.len() as i64;
        // The zeros end a text.
        memory.extend(padded(&bytes, (bytes.len() + 1).next_multiple_of(8)));
        at
    };
    let mut arguments = [0; FUNCTION_ARGUMENTS];
    for (argument, word) in arguments.iter_mut().zip(words) {
        *argument = match value_of(word) {
            Some(value) => value,
            None if word.starts_with('[') => {
                let pointers = word.trim_matches(['[', ']']).split(';').map(|item| place(structure(item)) as u64);
                let pointers = encode_u64s(&pointers.collect::<Vec<_>>());
                place(pointers)
            }
            None if word.contains(':') => place(structure(word)),
            None => number(word),
        };
    }
    [arguments.map(i64::to_ne_bytes).as_flattened(), name.as_bytes(), &[0], &memory].concat()
}

/// Returns the bytes for a word such as `ls:LS:1:0:0`.
fn structure(word: &str) -> Vec<u8> {
    if let Some(text) = word.strip_prefix("text:") {
        return text.replace('~', " ").into_bytes();
    }
    let fields: Vec<&str> = word.split(':').collect();
    let field = |index: usize| fields.get(index).map_or(0, |word| number(word) as u64);
    let name = |index: usize| padded(fields[index].as_bytes(), 48);
    // A disk whose number is missing has no path.
    let disk = |disk: &str, mebibytes: u64| {
        let path = if disk.is_empty() { String::new() } else { format!("{DISKS}{disk}") };
        [padded(path.as_bytes(), 1024), encode_u64s(&[mebibytes * MIB, 0])].concat()
    };
    match fields[0] {
        "zeros" => vec![0; field(1) as usize],
        "u32" => encode_u32s(&(1..fields.len()).map(|index| field(index) as u32).collect::<Vec<_>>()),
        "u64" => encode_u64s(&(1..fields.len()).map(field).collect::<Vec<_>>()),
        "disk" => disk(fields[1], 0),
        "ls" => [name(1), encode_u64s(&[field(2), field(5)]), disk(fields[3], field(4))].concat(),
        "res" => {
            let disks: Vec<_> = fields[3].split_terminator('+').map(|number| disk(number, field(4))).collect();
            let numbers = encode_u32s(&[field(7) as u32, 0, field(5) as u32, disks.len() as u32]);
            [name(1), name(2), encode_u64s(&[field(6), 0]), numbers, disks.concat()].concat()
        }
        "index" => {
            [encode_u32s(&[field(4) as u32, field(5) as u32, 0, 0]), name(1), disk(fields[2], field(3))].concat()
        }
        "entry" => [name(1), encode_u64s(&[field(2) * MIB, 0])].concat(),
        "options" => [name(1), encode_u32s(&[0, field(2) as u32]), vec![b'x'; field(2) as usize]].concat(),
        _ => panic!("expected a structure in a drill, found {word}"),
    }
}
