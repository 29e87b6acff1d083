//! A server of `leasehold dev` for one test.
#![allow(dead_code)] // no test file needs all of it
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use leasehold::{Service, Settings};

/// Only for tests that hang: a busy machine can be ten times slower.
pub const PATIENCE: Duration = Duration::from_secs(60);

pub struct Dev {
    process: Child,
    address: String,
    folder: PathBuf,
}

/// The command of this checkout, or the one that LEASEHOLD_COMMAND names.
fn command() -> PathBuf {
    let built = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../build/release/leasehold");
    let command = std::env::var_os("LEASEHOLD_COMMAND").map_or(built.into(), PathBuf::from);
    assert!(command.exists(), "there is no {}: run make, or set LEASEHOLD_COMMAND", command.display());
    command
}

impl Dev {
    pub fn start(test: &str) -> Dev {
        let folder = std::env::temp_dir().join(format!("leasehold-rust-{}-{test}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        let mut process = Command::new(command())
            .args(["dev", "--enable-faults", "--write-kubeconfig"])
            .arg(folder.join("kubeconfig"))
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut line = String::new();
        BufReader::new(process.stdout.take().unwrap()).read_line(&mut line).unwrap();
        let address = line.trim().rsplit_once("//").expect("an address").1.to_owned();
        let dev = Dev { process, address, folder };
        until("the kubeconfig", || dev.kubeconfig().exists());
        dev
    }

    pub fn kubeconfig(&self) -> PathBuf {
        self.folder.join("kubeconfig")
    }

    /// With the default lease, so that no test loses it on a busy machine.
    pub fn settings(&self, identity: &str) -> Settings {
        Settings::new()
            .ignore_environment()
            .kubeconfig(self.kubeconfig())
            .identity(identity)
            .retry_period(Duration::from_millis(200))
    }

    pub fn open(&self, identity: &str) -> Service {
        Service::open(&self.settings(identity)).unwrap()
    }

    /// For tests that wait until the lease is lost: the work must stop after 2 s without a renewal.
    pub fn open_short(&self, identity: &str) -> Service {
        let (lease, deadline) = (Duration::from_secs(4), Duration::from_secs(2));
        Service::open(&self.settings(identity).lease_duration(lease).renew_deadline(deadline)).unwrap()
    }

    fn request(&self, method: &str, path: &str, body: &str) -> String {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        let (host, length) = (&self.address, body.len());
        write!(
            stream,
            "{method} {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n{body}"
        )
        .unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        answer
    }

    /// The server holds back all requests for leases from now on.
    pub fn hang(&self) {
        let answer = self.request("POST", "/leasehold/faults", r#"{"action": "hang", "resource": "leases"}"#);
        assert!(answer.contains(" 201 "), "{answer}");
    }

    /// Ends the server, as a crash does.
    pub fn kill(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }

    /// Makes a Pod with the label app=reports.
    pub fn add_pod(&self, name: &str) {
        let pod = format!(
            r#"{{"metadata": {{"name": "{name}", "labels": {{"app": "reports"}}}}, "spec": {{"containers": [{{"name": "c", "image": "i"}}]}}}}"#
        );
        let answer = self.request("POST", "/api/v1/namespaces/default/pods", &pod);
        assert!(answer.contains(" 201 "), "{answer}");
    }

    /// As a person may do by mistake. The leader may not create it again, as with many Roles.
    pub fn delete_lock(&self, group: &str) {
        let refused = r#"{"action": "refuse", "code": 403, "verb": "create"}"#;
        let answer = self.request("POST", "/leasehold/faults", refused);
        assert!(answer.contains(" 20"), "{answer}");
        let answer = self.request("DELETE", &path(group), "");
        assert!(answer.contains(" 200 "), "{answer}");
    }

    pub fn recover(&self) {
        self.request("DELETE", "/leasehold/faults", "");
    }

    /// The identity in the Lease of a group. None: the lock was released, or there is none yet.
    pub fn holder(&self, group: &str) -> Option<String> {
        let answer = self.request("GET", &path(group), "");
        assert!(answer.contains(" 200 ") || answer.contains(" 404 "), "{answer}");
        let holder = answer.split(r#""holderIdentity":"#).nth(1)?.split('"').nth(1)?;
        Some(holder.to_owned()).filter(|holder| !holder.is_empty())
    }
}

fn path(group: &str) -> String {
    format!("/apis/coordination.k8s.io/v1/namespaces/default/leases/{group}")
}

impl Drop for Dev {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
        let _ = std::fs::remove_dir_all(&self.folder);
    }
}

pub fn until(what: &str, mut condition: impl FnMut() -> bool) {
    let end = Instant::now() + PATIENCE;
    while !condition() {
        assert!(Instant::now() < end, "waited {PATIENCE:?} for {what}");
        std::thread::sleep(Duration::from_millis(5));
    }
}
