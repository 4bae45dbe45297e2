//! The faults. Each ends with its cause repaired, and none may lose an acknowledged event.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_tests::{Site, files_with, run};

use super::checks::{get, whole_count};
use super::world::{COLD_AFTER, World};
use crate::states::{archived_events, peer_state};

const CLOCK_ERROR: Duration = Duration::from_secs(20 * 60);
const PARTITION_TIME: Duration = Duration::from_secs(10 * 60);

#[derive(Clone, Copy, Debug)]
pub(super) enum Fault {
    Kills,
    RollingRestart,
    Partition,
    WrongClock,
    MoveToColdStorage,
    Addition,
    Removal,
    Wipe,
    Restore,
    Erasure,
    LegalHold,
}

impl Fault {
    pub(super) const ALL: [Fault; 11] = [
        Fault::Kills,
        Fault::RollingRestart,
        Fault::Partition,
        Fault::WrongClock,
        Fault::MoveToColdStorage,
        Fault::Addition,
        Fault::Removal,
        Fault::Wipe,
        Fault::Restore,
        Fault::Erasure,
        Fault::LegalHold,
    ];
}

impl World {
    pub(super) fn suffer(&mut self, fault: Fault) {
        self.let_clients_work();
        match fault {
            Fault::Kills => self.kill_repeatedly(),
            Fault::RollingRestart => self.restart_in_turn(),
            Fault::Partition => self.partition(),
            Fault::WrongClock => self.set_one_clock_ahead(),
            Fault::MoveToColdStorage => self.move_to_cold_storage(),
            Fault::Addition => self.add_member(),
            Fault::Removal => self.remove_running_member(),
            Fault::Wipe => self.replace_wiped_member(),
            Fault::Restore => self.restore_wiped_member(),
            Fault::Erasure => self.erase_during_outage(),
            Fault::LegalHold => self.erase_under_hold(),
        }
    }

    fn any_member(&mut self) -> usize {
        self.dice.below(self.members.len())
    }

    fn any_but_the_first(&mut self) -> usize {
        1 + self.dice.below(self.members.len() - 1)
    }

    /// With two members down, some events may have no holder.
    fn kill_repeatedly(&mut self) {
        let down = self.any_member();
        let flapping = (down + self.any_but_the_first()) % self.members.len();
        self.cluster.sites[down].kill();
        for _ in 0..3 {
            self.let_clients_work();
            self.cluster.sites[flapping].kill();
            self.cluster.sites[flapping].start();
        }
        self.cluster.sites[down].start();
    }

    fn restart_in_turn(&mut self) {
        for site in &mut self.cluster.sites {
            site.stop();
            site.start();
        }
    }

    /// Cuts every member off from all others. The links come back lossy at first.
    fn partition(&self) {
        let proxies = || self.members.iter().map(|member| &member.proxy);
        proxies().for_each(|proxy| proxy.cut(true));
        for other in &self.members[1..] {
            self.first().wait_equal("offline", |site| peer_state(site, &other.name));
        }
        self.advance_clocks(PARTITION_TIME);
        self.let_clients_work();
        proxies().for_each(|proxy| proxy.lose(50));
        proxies().for_each(|proxy| proxy.cut(false));
        self.let_clients_work();
        proxies().for_each(|proxy| proxy.lose(0));
    }

    /// The others follow one by one, so the last of them is alone in being behind.
    fn set_one_clock_ahead(&mut self) {
        let ahead = self.any_member();
        for member in self.members[ahead..].iter().chain(&self.members[..ahead]) {
            member.clock.advance(CLOCK_ERROR);
            self.let_clients_work();
        }
    }

    /// The forwarder's target is down meanwhile, so some events must reach it from there.
    fn move_to_cold_storage(&mut self) {
        self.target.kill();
        self.let_clients_work();
        let before = archived_events(self.first());
        // An object would still count an expired event that was uploaded before retention deleted it.
        let paused = self.clients.pause_writes();
        self.check_whole();
        // An object that is not full waits a quarter longer.
        self.advance_clocks(COLD_AFTER * 3 / 2);
        self.first().wait("events are uploaded", |site| archived_events(site) > before);
        self.check_whole();
        drop(paused);
        self.target.start();
    }

    fn remove_running_member(&mut self) {
        let member = self.any_but_the_first();
        self.remove_member(member);
    }

    /// Destroys a disk at a moment when all its events have their second copy.
    fn wipe(&mut self, member: usize) {
        let _paused = self.clients.pause_writes();
        self.check_whole();
        let site = &mut self.cluster.sites[member];
        site.kill();
        std::fs::remove_dir_all(&site.dir).expect("removable");
    }

    fn replace_wiped_member(&mut self) {
        let member = self.any_but_the_first();
        self.wipe(member);
        self.let_clients_work();
        let name = &self.members[member].name;
        self.first().wait_equal("offline", |site| peer_state(site, name));
        self.remove_member(member);
        self.add_member();
    }

    fn restore_wiped_member(&mut self) {
        let member = self.any_but_the_first();
        let place = tempfile::tempdir().expect("a place for tests");
        let backups = place.path().to_string_lossy();
        let made = run(&["backup", &backups, "--with-identity", "--url", &self.cluster.sites[member].node().url]);
        self.let_clients_work();
        self.wipe(member);
        let site = &mut self.cluster.sites[member];
        let restored = run(&["restore", &backups, "--data-dir", &site.dir.to_string_lossy()]);
        assert!(restored.status.success(), "{made:?}\n{restored:?}");
        site.start();
    }

    fn erase_during_outage(&mut self) {
        let person = self.next_person();
        let down = self.any_but_the_first();
        self.cluster.sites[down].kill();
        let request = erase(self.first(), &person);
        self.let_clients_work();
        self.cluster.sites[down].start();
        self.check_erased(&request, &person);
    }

    /// A member that was down learns of the hold and of the erasure at once.
    fn erase_under_hold(&mut self) {
        let person = self.next_person();
        let filter = format!("person:={person}");
        self.check_healed();
        let events = whole_count(self.first(), &filter);
        let down = self.any_but_the_first();
        self.cluster.sites[down].kill();
        let hold = self.dice.word();
        let placed = self.first().post("/v1/privacy/holds", &json!({"name": hold, "filter": filter}).to_string());
        assert_eq!(placed.0, 200, "{}", placed.1);
        let request = erase(self.first(), &person);
        self.cluster.sites[down].start();
        self.first().wait_equal("held", |site| erasure_state(site, &request));
        self.cluster.running().for_each(|site| site.wait_equal(events, |site| whole_count(site, &filter)));

        assert_eq!(self.first().delete(&format!("/v1/privacy/holds/{hold}")).0, 200);
        self.check_erased(&request, &person);
    }

    fn check_erased(&self, request: &str, person: &str) {
        self.first().wait_equal("done", |site| erasure_state(site, request));
        for folder in self.cluster.running().map(|site| site.dir.clone()).chain([self.cold_storage()]) {
            let files = files_with(&folder, person);
            assert!(files.is_empty(), "an erasure that is done has left {person} in {files:?}");
        }
        self.cluster.running().for_each(|site| assert_eq!(whole_count(site, &format!("person:={person}")), 0));
    }
}

/// Returns the id of the request.
fn erase(site: &Site, person: &str) -> String {
    let order = json!({"where": format!("person:={person}"), "reason": "a request", "no_late": true});
    let (status, answer) = site.post("/v1/privacy/erase", &order.to_string());
    assert_eq!(status, 200, "{answer}");
    answer["request"].as_str().expect("an id").to_owned()
}

fn erasure_state(site: &Site, request: &str) -> Value {
    get(site, "/v1/privacy/erasures", &[("request", request)])["erasures"][0]["state"].clone()
}
