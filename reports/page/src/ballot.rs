//! Draws the picture of a failed ballot: a row for each step, with what each sector of the lease then said.

use crate::timeline::colour;
use reports::account::{Account, BallotPicture, PictureCell};
use text::html;
use text::html::{Html, section};

/// What a reader must know of Disk Paxos to follow the picture. A page goes to people who have not read the manual.
const HOW_IT_WORKS: &str = "A ballot on the shared disk (Disk Paxos) elects each new owner of a lease and increments \
    the lease version. Each host writes its vote into its own sector. If it finds a vote for the same version, it \
    must adopt that vote. It then writes the winner into the lease's leader record.";

/// Returns the paragraph that says what has gone wrong in a ballot, and how one works.
pub(crate) fn paragraph(picture: &BallotPicture) -> String {
    format!("{} {HOW_IT_WORKS}", picture.flaw)
}

/// Returns the picture as a section of the page, with its title and key.
pub(crate) fn picture(account: &Account, picture: &BallotPicture) -> Html {
    let titles = picture.columns.iter().map(|title| html!("<b role=columnheader>{}</b>", title)).collect::<Html>();
    let mut rows = vec![html!("<div role=row><p role=columnheader></p>{}</div>\n", titles)];
    for (number, (step, row)) in (1..).zip(account.finding.steps.iter().zip(&picture.rows)) {
        let mark = if step.is_violation() { "dot broken" } else { "dot" };
        let text = if step.is_violation() { step.sentences() } else { step.text.clone() };
        let cells = row.cells.iter().map(|content| cell(account, content)).collect::<Html>();
        let caption = html!("<p role=rowheader><i class='{}'>{}</i> <span>{}</span></p>", mark, number, text);
        rows.push(html!("<div role=row>{}{}</div>\n", caption, cells));
    }
    let has_late_write = picture.rows.iter().flat_map(|row| &row.cells).any(|cell| cell.awaits_write);
    let late = if has_late_write {
        html!("<span><i class='sw waits'></i>a slow write is in flight</span>")
    } else {
        Html::default()
    };
    let content = html!(
        "<div class=ballot role=table style='--columns:{}'>{}</div><p class='key below'><span>Each row shows the disk \
         after its step. Filled boxes have changed.</span> <span><i class='sw gone'></i>overwritten</span> {}</p>",
        picture.columns.len(),
        rows.into_iter().collect::<Html>(),
        late
    );
    section(&format!("How the ballot for {} failed", picture.lease), content)
}

fn cell(account: &Account, cell: &PictureCell) -> Html {
    let mut classes = vec![cell.named.map_or("", |host| colour(account, host))];
    if cell.lost.is_some() {
        classes.push("lost");
    } else if cell.is_new {
        classes.push("new");
    }
    if cell.awaits_write {
        classes.push("waits");
    }
    let delay = cell.delay.iter().map(|delay| html!("<em>{}</em> ", delay)).collect::<Html>();
    let lost = cell.lost.iter().map(|lost| html!("<del>{}</del> ", lost)).collect::<Html>();
    let content = html!("{}{}<b>{}</b> <small>{}</small>", delay, lost, cell.text, cell.detail);
    html!("<div role=cell class='{}'><div>{}</div></div>", classes.join(" "), content)
}
