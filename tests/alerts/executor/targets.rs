//! The actions on domains, files, users, processes, services and programs.

use std::os::unix::process::ExitStatusExt;
use std::process::Command;

use vigil_actions::Action;
use vigil_actions::protocol::{Call, Context, State, Submission};
use vigil_tests::executor::{ExecutorProcess, request};
use vigil_tests::namespaces::{enter, shell};
use vigil_tests::{eventually, input};

use super::{act, assert_has, describe, roll_back};

const QUARANTINE: &str = "actions: {quarantine: {level: automatic, directories: /run/www}}";

fn resolve(domain: &str) -> String {
    shell(&format!("getent hosts {domain} | cut -d' ' -f1"))
}

/// Returns the start of a shell command: the libraries of the resolvers, and their directory.
fn fetch_resolvers() -> String {
    let output = Command::new(input("../scripts/resolvers")).output().expect("the script runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let root = String::from_utf8_lossy(&output.stdout).trim().to_owned();
    let libraries = format!("lib/{}-linux-gnu", std::env::consts::ARCH);
    format!("LD_LIBRARY_PATH={root}/{libraries}:{root}/usr/{libraries} {root}/usr/sbin")
}

fn script(path: &str, text: &str) {
    std::fs::write(path, format!("#!/bin/sh\n{text}\n")).expect("written");
    shell(&format!("chmod 755 {path}"));
}

fn planned(executor: &ExecutorProcess, id: &str, action: &str) -> Vec<Submission> {
    vec![Submission {
        plan: executor.plan(vec![request(id, action, None)]).expect("a plan").remove(0),
        approvals: Vec::new(),
    }]
}

#[test]
fn the_hosts_file_keeps_other_lines_and_its_mode() {
    if !enter() {
        return;
    }
    let executor = ExecutorProcess::start("actions: {block_domain: {level: automatic}}");
    assert_eq!(act(&executor, "a", "block_domain Bad.Example."), "active");
    assert_eq!(resolve("bad.example"), "::");
    // As in a container, the file can now only be changed in place.
    shell("echo '192.0.2.9 db.example' >>/etc/hosts; mount --bind /etc/hosts /etc/hosts");
    assert_has(act(&executor, "b", "block_domain db.example"), "Protected");
    assert_eq!(roll_back(&executor, "a"), "reverted");
    assert_eq!(shell("stat -c %a /etc/hosts; cat /etc/hosts"), "644\n127.0.0.1 localhost\n192.0.2.9 db.example");
}

#[test]
fn real_resolvers_stop_answering_for_a_domain_and_its_subdomains() {
    let resolvers = fetch_resolvers();
    if !enter() {
        return;
    }
    let dnsmasq = format!(
        "{resolvers}/dnsmasq --no-daemon --user=root --no-resolv --local=/example/ --address=/example/192.0.2.80"
    );
    shell(&format!("echo 'nameserver 127.0.0.1' >/etc/resolv.conf; {dnsmasq} --port=5353 >/dev/null 2>&1 &"));
    let unbound = "server:\n username: ''\n chroot: ''\n directory: /run\n module-config: 'respip iterator'\n \
        do-not-query-localhost: no\nforward-zone:\n name: .\n forward-addr: 127.0.0.1@5353\nrpz:\n name: vigil.rpz\n zonefile: /etc/rpz\n";
    std::fs::write("/etc/unbound.conf", unbound).unwrap();
    let executor = ExecutorProcess::start("");
    for (format, resolver) in [
        ("dnsmasq", format!("{dnsmasq} --conf-file=/etc/dnsmasq")),
        ("rpz", format!("{resolvers}/unbound -d -c /etc/unbound.conf")),
    ] {
        // The lock is held until the resolver has ended, and with that has freed its port.
        let stop = "kill -9 $(cat /run/resolver); flock /run/lock true";
        let start = format!("flock /run/lock sh -c 'echo $$ >/run/resolver; exec env {resolver}' >/dev/null 2>&1 &");
        script("/etc/reload", &format!("{stop}\n{start}"));
        executor.configure(&format!(
            "actions: {{block_domain: {{level: automatic, format: {format}, file: /etc/{format}, reload: /etc/reload}}}}"
        ));
        assert_eq!(act(&executor, format, "block_domain bad.example"), "active");
        eventually("the resolver answers", || resolve("notbad.example") == "192.0.2.80");
        assert_eq!(resolve("bad.example") + &resolve("www.bad.example"), "");
        assert_eq!(roll_back(&executor, format), "reverted");
        eventually("the domain resolves again", || resolve("bad.example") == "192.0.2.80");
    }

    script("/etc/reload", "true");
    assert_has(act(&executor, "unread", "block_domain stale.example"), "resolver still answers");

    script("/etc/reload", "! grep other /etc/rpz");
    assert_has(act(&executor, "refused", "block_domain other.example"), "failed /etc/reload failed");
    assert!(!shell("cat /etc/rpz").contains("other"));
}

#[test]
fn a_quarantined_file_returns_as_it_was_and_overwrites_nothing() {
    if !enter() {
        return;
    }
    shell(
        "mkdir /run/www; cd /run/www; echo sample >a.php; chown 33:34 a.php || true; chmod 4750 a.php; touch -d 2020-01-01 a.php",
    );
    let facts = || shell("cd /run/www; ls -A; stat -c '%u %g %a %Y' a.php; cat a.php");
    let before = facts();
    let mut executor = ExecutorProcess::start(QUARANTINE);
    shell("mount --bind -o ro /run/www /run/www");
    assert_has(act(&executor, "a", "quarantine /run/www/a.php"), "failed cannot quarantine");
    shell("umount --lazy /run/www");
    assert_eq!(act(&executor, "a", "quarantine /run/www/a.php"), "active");
    assert_eq!(shell("ls -A /run/www"), "");

    shell("echo newer >/run/www/a.php");
    assert_has(executor.command("revert a").unwrap_err(), "another file is in its place");
    assert_eq!(shell("cat /run/www/a.php; rm /run/www/a.php"), "newer");
    executor.restart();
    assert_eq!(facts(), before);
    assert_eq!(executor.state().join("quarantine").read_dir().unwrap().count(), 0);
}

#[test]
fn quarantine_never_follows_a_link() {
    if !enter() {
        return;
    }
    shell(
        "cd /run; mkdir -p www/up www2; echo same | tee www/up/f www2/f www2/g; ln -s ../www2/f www/soft; ln www2/g www/hard; mkfifo www/pipe",
    );
    let executor = ExecutorProcess::start(QUARANTINE);
    for (path, reason) in
        [("www/soft", "symbolic link"), ("www/hard", "hard links"), ("www/pipe", "regular"), ("www2/f", "outside")]
    {
        assert_has(act(&executor, path, &format!("quarantine /run/{path}")), reason);
    }
    let swap = || shell("cd /run/www; mv up aside; ln -s ../www2 up");
    let submission = planned(&executor, "a", "quarantine /run/www/up/f");
    swap();
    assert_has(describe(executor.execute(submission.clone())), "symbolic link");
    shell("cd /run/www; rm up ../www2/f; mv aside up; echo other >up/f");
    assert_has(describe(executor.execute(submission)), "Changed");

    assert_eq!(act(&executor, "b", "quarantine /run/www/up/f"), "active");
    swap();
    assert_has(roll_back(&executor, "b"), "reverting cannot restore");
    assert_eq!(shell("ls -A /run/www2"), "g");
}

#[test]
fn a_user_gets_the_earlier_expiry_back_when_the_last_action_ends() {
    if !enter() {
        return;
    }
    shell("useradd -Ml -u 1001 -e 2099-01-01 eve; useradd -Ml -u 1002 joe");
    let before = shell("cat /etc/shadow");
    let executor = ExecutorProcess::start("actions: {disable_user: {level: automatic}}");
    assert_has(act(&executor, "root", "disable_user root"), "system account");
    assert_has(act(&executor, "nobody", "disable_user ev"), "NotFound");
    assert_eq!(act(&executor, "a", "disable_user eve"), "active");
    assert_eq!(act(&executor, "b", "disable_user eve"), "active");
    roll_back(&executor, "a");
    assert_has(shell("LC_ALL=C chage --list eve"), "Jan 02, 1970");
    assert_eq!(roll_back(&executor, "b"), "reverted");
    assert_eq!(describe(executor.act(vec![request("c", "disable_user joe", Some(1))])), "active");
    eventually("the action has expired", || shell("cat /etc/shadow") == before);
}

#[test]
fn only_the_planned_process_is_killed() {
    if !enter() {
        return;
    }
    let executor = ExecutorProcess::start("actions: {kill: {level: automatic}}");
    let mut sleeper = Command::new("sleep").arg("infinity").spawn().unwrap();
    let pid = sleeper.id();
    eventually("the process runs its program", || shell(&format!("cat /proc/{pid}/comm")) == "sleep");
    let started = shell(&format!("cut -d' ' -f22 /proc/{pid}/stat"));
    assert_has(act(&executor, "a", &format!("kill {pid}:1")), "Changed");
    assert_has(act(&executor, "a", &format!("kill {pid}:{started}:{:064}", 0)), "Changed");
    assert_has(act(&executor, "a", "kill 1"), "Protected");
    assert_has(act(&executor, "a", &format!("kill {}", executor.pid())), "Vigil itself");
    shell("ln -s $(command -v sleep) /run/nap");
    executor.configure("actions: {kill: {level: automatic, never: /run/nap}}");
    assert_has(act(&executor, "a", &format!("kill {pid}")), "`kill.never`");
    executor.configure("actions: {kill: {level: automatic}}");

    let hash = shell(&format!("sha256sum /proc/{pid}/exe | cut -c-64"));
    assert_eq!(act(&executor, "a", &format!("kill {pid}:{started}:{hash}")), "done");
    assert_eq!(sleeper.wait().unwrap().signal(), Some(9));
    assert_has(roll_back(&executor, "a"), "Irreversible");
}

#[test]
fn a_restart_counts_only_if_the_service_is_active_afterwards() {
    if !enter() {
        return;
    }
    shell("mount -t tmpfs tmpfs /usr/local/sbin");
    let answers =
        "*LoadState*) echo loaded;; restart*) echo $3 >>/run/restarted;; *web*) echo active;; *) echo failed;;";
    script("/usr/local/sbin/systemctl", &format!("case \"$*\" in {answers} esac"));
    let executor = ExecutorProcess::start("actions: {restart: {level: automatic, services: [web, db.service]}}");
    assert_eq!(act(&executor, "a", "restart web.service"), "done");
    assert_eq!(act(&executor, "b", "restart db"), "failed db.service is failed after the restart");
    assert_has(act(&executor, "c", "restart mail"), "NotAllowed");
    assert_eq!(shell("cat /run/restarted"), "web.service\ndb.service");
}

#[test]
fn programs_get_checked_arguments_and_run_at_most_once() {
    if !enter() {
        return;
    }
    script("/etc/slow", "echo started >>/run/starts; sleep infinity");
    let mut executor = ExecutorProcess::start(
        "actions: {run: {level: automatic, programs: {say: {command: [/bin/echo, got], arguments: '[a-z$() ]+'}, \
         slow: {command: /etc/slow, timeout: 10m}, endless: {command: /usr/bin/yes, timeout: 1s}}}}",
    );
    let say = |argument: &str| {
        let mut request = request(argument, "run say", None);
        request.action = Action::Run { program: "say".to_owned(), arguments: vec![argument.to_owned()] };
        describe(executor.act(vec![request]))
    };
    assert_eq!(say("$(true) x"), "done got $(true) x");
    assert_has(say("-n"), "does not match");
    assert_has(act(&executor, "a", "run endless"), "did not end within 1s");

    let submissions = planned(&executor, "b", "run slow");
    let call = Call::Execute { submissions: submissions.clone(), context: Context::default() };
    executor.call(&call);
    eventually("the program has started", || shell("cat /run/starts || true") == "started");
    assert_eq!(executor.receipt("b").state, State::Applying);
    executor.restart();
    assert_has(describe(executor.execute(submissions)), "interrupted");
    assert_eq!(shell("cat /run/starts; chmod o+w /etc/slow"), "started");
    assert_has(act(&executor, "c", "run slow"), "writable only by root");
}
