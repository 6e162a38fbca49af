//! Draws conversations about what sanlock 5 does with a silent host: dead marks, and leases without a timeout.

use super::Generator;

impl Generator<'_> {
    /// Draws a conversation in which the second host holds leases and may fall silent. The first host watches it, marks
    /// it dead, and tries to get its leases. A host that still runs then leaves, joins again and acquires.
    pub(super) fn draw_dead_marks(&mut self) {
        for line in ["h acquire R1", "i acquire R2"] {
            let mode = self.one_of(&["", " shared"]);
            self.push_question(&format!("{line}{mode}"));
        }
        let troubles = ["y dies", "y cut", "y cut", "y errs 2 lockspace", "y fails 2 lockspace", "y hangs 2 lockspace"];
        let trouble = self.one_of(&troubles);
        self.push_action(trouble);
        // A silent host is failing after the shorter wait, and would be dead after the longer one.
        let wait = self.one_of(&["wait 16", "wait 80"]);
        self.push_action(wait);
        self.push_view_of_second_host();

        // Mostly the second host in its generation. Otherwise any generation, a later one, or another host id.
        let target = self.one_of(&["8 1", "8 1", "8 1", "8 1", "8 0", "8 2", "5 1", "2001 1"]);
        let marker = self.one_of(&["x", "x", "z"]);
        if self.dice.one_in(5) {
            let fault = self.one_of(&["fails 1", "fails 2", "errs 2"]);
            self.push_action(&format!("{marker} {fault}"));
        }
        self.push_question(&format!("{marker} mark-dead {target}"));
        self.push_action(&format!("{marker} heals"));
        self.push_action("wait 4");
        self.push_view_of_second_host();
        self.push_question("disk all");
        if trouble == "y dies" {
            return;
        }

        for line in ["y heals", "wait 12"] {
            self.push_action(line);
        }
        for line in ["h fate", "y joined"] {
            self.push_question(line);
        }
        for line in ["y leave", "wait 7", "y join", "wait 12"] {
            self.push_action(line);
        }
        for line in ["y told", "x hosts", "x mark-dead 8 1", "j acquire R1 nowait"] {
            self.push_question(line);
        }
    }

    /// Adds the lines that show what the first host thinks of the second one, and whether it gets its leases.
    fn push_view_of_second_host(&mut self) {
        self.push_question("x hosts");
        self.push_question("h fate");
        for (client, resource) in [('a', "R1"), ('b', "R2")] {
            let mode = self.one_of(&["", "", " shared"]);
            self.push_action(&format!("{client} acquire {resource}{mode} nowait"));
            self.push_action("wait 2");
            self.push_question(&format!("{client} told"));
        }
    }
}
