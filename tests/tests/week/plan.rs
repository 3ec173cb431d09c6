//! A seed decides the shop's settings, and when each scene plays.

use crate::calendar::{DAY, FIRST_DAY, HOUR, MINUTE, Seconds, is_office_time};
use crate::known_bugs::DeskBug;
use crate::ledger::Channel;
use crate::outside::Outage;
use crate::scenes::Scene;
use crate::shop::ShopSettings;
use rand::rngs::SmallRng;
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Step {
    /// Jumps to a time, and checks the guarantees. Any outage ends two hours before.
    SkipTo(Seconds),
    Play(Scene),
    /// An agent goes through the lists, with all bad habits.
    Work,
    /// An agent answers everything.
    ClearInbox,
    Crash,
    /// Everybody leaves. Half an hour later the guarantees are checked.
    Leave,
}

pub(crate) struct WeekPlan {
    pub(crate) seed: u64,
    pub(crate) settings: ShopSettings,
    pub(crate) steps: Vec<Step>,
    pub(crate) bug: Option<DeskBug>,
}

impl WeekPlan {
    pub(crate) fn random_week(seed: u64) -> Self {
        let mut rng = SmallRng::seed_from_u64(seed);
        let settings = ShopSettings::choose(|| rng.random_bool(0.7));
        let mut incidents = list_incidents(&mut rng);

        let mut steps = Vec::new();
        for hour in (0..7).flat_map(|day| [9, 14, 21].map(|hour| day * 24 + hour)) {
            let at = FIRST_DAY + hour * HOUR + rng.random_range(10..60) * MINUTE;
            steps.push(Step::SkipTo(at));

            let mut acts =
                vec![Step::Play(choose_visit(&mut rng)), Step::Play(choose_return(&mut rng))];
            if is_office_time(at) {
                acts.insert(rng.random_range(0..=2), Step::Work);
                acts.extend(incidents.pop().map(Step::Play));
            }
            if rng.random_bool(0.15) {
                acts.insert(rng.random_range(1..=acts.len()), Step::Crash);
            }
            steps.extend(acts);
            steps.push(Step::Leave);
        }

        steps.extend(last_day(FIRST_DAY + 7 * DAY));
        Self { seed, settings, steps, bug: None }
    }

    /// With everything switched on, 20 customers write between Friday night and Monday morning.
    pub(crate) fn first_weekend(seed: u64) -> Self {
        let mut steps = Vec::new();
        for hour in [22, 27, 38, 59, 71] {
            let widget = if hour % 2 == 0 { Channel::Widget } else { Channel::SignedInWidget };
            let channels = [widget, Channel::Email, Channel::Form, Channel::WhatsApp];

            steps.push(Step::SkipTo(FIRST_DAY + DAY + hour * HOUR));
            steps.extend(channels.map(Scene::Ask).map(Step::Play));
            steps.push(Step::Leave);
        }

        steps.extend(last_day(FIRST_DAY + 4 * DAY));
        Self { seed, settings: ShopSettings::choose(|| true), steps, bug: None }
    }
}

/// The check of the next morning reads this day's report.
fn last_day(day: Seconds) -> [Step; 4] {
    [Step::SkipTo(day + 10 * HOUR), Step::ClearInbox, Step::Leave, Step::SkipTo(day + DAY + HOUR)]
}

fn choose<T: Copy>(rng: &mut SmallRng, choices: &[T]) -> T {
    choices[rng.random_range(0..choices.len())]
}

fn choose_visit(rng: &mut SmallRng) -> Scene {
    let chat = choose(rng, &Channel::CHATS);
    match rng.random_range(0..11) {
        0 | 1 => Scene::GreetAndAsk(chat),
        2 => Scene::AskForPerson(chat),
        3 => choose(rng, &[Scene::WriteInBcc, Scene::ReuseRequestId]),
        4..7 => Scene::Ask(choose(rng, &[Channel::Email, Channel::Form])),
        7 => Scene::ChooseArticle,
        8 => Scene::LeaveAddress,
        _ => Scene::Ask(chat),
    }
}

fn choose_return(rng: &mut SmallRng) -> Scene {
    choose(rng, &[Scene::Return, Scene::Return, Scene::Thank, Scene::ThankAndAsk, Scene::Insist])
}

/// One for each of the ten shifts, so that every week has them all.
fn list_incidents(rng: &mut SmallRng) -> Vec<Scene> {
    let channels = [Channel::Email, Channel::WhatsApp, Channel::Telegram];
    let outages = [Outage::MailServer, Outage::Mailbox, Outage::UnpaidWhatsApp, Outage::Telegram];
    let mut incidents = vec![
        Scene::MistypeAddress,
        Scene::FailCopy,
        Scene::Holiday,
        Scene::Vanish(choose(rng, &channels)),
        Scene::CrossResolve(choose(rng, &channels)),
        Scene::Undo(choose(rng, &channels)),
    ];

    incidents.extend(outages.map(Scene::Break));
    incidents.shuffle(rng);
    incidents
}
