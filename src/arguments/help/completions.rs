//! Writes the scripts that complete a command line in a shell.
//!
//! clap completes an argument either with fixed words or with files. A scenario is a name of the catalogue or a file,
//! so this module adds that for bash, zsh and fish.

use clap::{Arg, Command, ValueHint};
use clap_complete::Shell;
use model::history::Property;
use scenarios::{ProfileName, scenario_names, world_names};

/// The commands whose arguments are scenarios, and whether they take those for simulation and for model checking.
const WITH_SCENARIOS: [(&str, bool, bool); 6] = [
    ("simulate", true, false),
    ("what-if", true, false),
    ("confirm", true, false),
    ("check", false, true),
    ("gate", true, true),
    ("scenario show", true, true),
];

pub(crate) fn script(shell: Shell, program: Command) -> String {
    let mut program = with_values(program, "", shell);
    let mut generated = Vec::new();
    clap_complete::generate(shell, &mut program, "leaselab", &mut generated);
    let generated = String::from_utf8_lossy(&generated).into_owned();

    let (simulated, checked) = (Vec::from_iter(scenario_names()).join(" "), Vec::from_iter(world_names()).join(" "));
    let commands = WITH_SCENARIOS.into_iter().map(|(path, simulates, checks)| {
        let names = simulates.then_some(simulated.as_str()).into_iter().chain(checks.then_some(checked.as_str()));
        (path, names.collect::<Vec<_>>().join(" "))
    });
    match shell {
        Shell::Bash => {
            let cases = commands.map(|(path, names)| bash_case(&program, path, &names)).collect::<String>();
            generated + &include_str!("completions.bash").replace("        # CASES\n", &cases)
        }
        // With two colons, zsh completes no option after the first of several arguments.
        Shell::Zsh => commands.fold(generated.replace("'*::", "'*:"), |script, (path, names)| {
            script.replace(&format!(":({})'", last_word(path)), &format!(":{{_files; compadd {names}}}'"))
        }),
        Shell::Fish => commands.fold(generated, |script, (path, names)| {
            let tests = path.split(' ').map(|word| format!("__fish_seen_subcommand_from {word}")).collect::<Vec<_>>();
            format!("{script}complete -c leaselab -n '{}' -a '{names}'\n", tests.join("; and "))
        }),
        _ => generated,
    }
}

/// Lists the values of the options whose parsers accept many spellings, and so list none. For zsh, a scenario gets the
/// name of its command as a placeholder. `path` has the words after `leaselab`.
fn with_values(command: Command, path: &str, shell: Shell) -> Command {
    let placeholder =
        WITH_SCENARIOS.iter().find(|entry| entry.0 == path && shell == Shell::Zsh).map(|entry| last_word(entry.0));
    let command = command.mut_args(|option| match (option.get_long(), placeholder) {
        (Some("profile"), _) => {
            option.value_parser(ProfileName::EVERY.iter().map(|profile| profile.id()).collect::<Vec<_>>())
        }
        (Some("property"), _) => {
            option.value_parser(Property::ALL.iter().map(|property| property.id()).collect::<Vec<_>>())
        }
        (None, Some(placeholder)) if option.is_positional() => option.value_parser([placeholder]),
        // With any other hint, clap's script for bash splits the names of files at blanks.
        (Some(_), _) if option.get_value_hint() == ValueHint::AnyPath => option.value_hint(ValueHint::FilePath),
        _ => option,
    });
    command.mut_subcommands(|inner| {
        let path = format!("{path} {}", inner.get_name());
        with_values(inner, path.trim_start(), shell)
    })
}

fn last_word(path: &str) -> &str {
    path.rsplit(' ').next().unwrap_or(path)
}

/// Returns the branch of `completions.bash` for one command.
fn bash_case(program: &Command, path: &str, names: &str) -> String {
    let command = path.split(' ').fold(program, |outer, word| outer.find_subcommand(word).expect("it is defined"));
    let spellings = |option: &Arg| {
        [option.get_long().map(|long| format!("--{long}")), option.get_short().map(|short| format!("-{short}"))]
    };
    let with_value = command.get_opts().flat_map(spellings).flatten().collect::<Vec<_>>().join(" ");
    format!("        '{path} '*) with_value='{with_value}' names='{names}' ;;\n")
}
