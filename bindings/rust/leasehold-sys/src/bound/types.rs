// Written by bind.py from leasehold.h. Change the header, and run bind.py.

use std::ffi::{c_char, c_int};
use std::marker::{PhantomData, PhantomPinned};

/// A set of settings, each with a name and a text as its value, see leasehold_options_set().
#[repr(C)]
#[derive(Debug)]
pub struct leasehold_options {
    _private: [u8; 0],
    _marker: PhantomData<(*mut u8, PhantomPinned)>,
}

/// The connections to one API server, and the groups that this process takes part in or observes there.
#[repr(C)]
#[derive(Debug)]
pub struct leasehold_service {
    _private: [u8; 0],
    _marker: PhantomData<(*mut u8, PhantomPinned)>,
}

/// One election in a service.
#[repr(C)]
#[derive(Debug)]
pub struct leasehold_group {
    _private: [u8; 0],
    _marker: PhantomData<(*mut u8, PhantomPinned)>,
}

/// The members of a cluster, which the service keeps up to date, see leasehold_roster_open().
#[repr(C)]
#[derive(Debug)]
pub struct leasehold_roster {
    _private: [u8; 0],
    _marker: PhantomData<(*mut u8, PhantomPinned)>,
}

/// The members at one moment. This object never changes, see leasehold_roster_members().
#[repr(C)]
#[derive(Debug)]
pub struct leasehold_members {
    _private: [u8; 0],
    _marker: PhantomData<(*mut u8, PhantomPinned)>,
}

/// An event of a service, see leasehold_service_next_event().
#[repr(C)]
#[derive(Debug)]
pub struct leasehold_event {
    _private: [u8; 0],
    _marker: PhantomData<(*mut u8, PhantomPinned)>,
}

/// This process leads: start the work of this term. The event has the number of the term, its fencing token and the uid of the lock.
/// The work may run until leasehold_event_leading_until_ns(). Each renewal moves that time. When the work has ended, call
/// leasehold_group_work_stopped(). If you read the event late, for example because the process was frozen, the term may be over:
/// leasehold_group_is_leading() returns false then, and STOP_WORK follows. If the event is still unread after 3 s, and the program has
/// never asked for events or called leasehold_service_idle(), the library logs a warning at the next renewal.
pub const LEASEHOLD_EVENT_STARTED_LEADING: c_int = 1;
/// Stop the work of this term. It must have ended by leasehold_event_stop_by_ns(). Then call leasehold_group_work_stopped(). The event
/// can come a second time for the same term with a more urgent reason: for example, the program resigns, and then the lease is lost.
pub const LEASEHOLD_EVENT_STOP_WORK: c_int = 2;
/// The term is over, and its work has ended: leasehold_group_work_stopped() was called, or the option confirm-stop is `no`.
pub const LEASEHOLD_EVENT_STOPPED_LEADING: c_int = 3;
/// The leader is now leasehold_event_holder(); "": no leader is known. Of several unread events of this kind, a group keeps only the
/// newest.
pub const LEASEHOLD_EVENT_LEADER_CHANGED: c_int = 4;
/// leasehold_event_text() describes a problem that a person should know about. The program need not react. The same sentence is reported
/// at most once a minute, even if a number in it changes. The service keeps at most 64 unread warnings, and drops the oldest first.
pub const LEASEHOLD_EVENT_WARNING: c_int = 5;
/// The group leasehold_event_group() has closed, after leasehold_group_close() or leasehold_service_stop(). An event without a group
/// means that the whole service has closed; it is the last event.
pub const LEASEHOLD_EVENT_CLOSED: c_int = 6;
/// A renewal has extended the term: leasehold_event_leading_until_ns() and leasehold_event_stop_by_ns() return later times. Only with
/// the option extended-events=yes. Of several unread events of this kind, a group keeps only the newest. The event also comes while work
/// stops, since the leader then still renews the lease. That gives the work more time to stop, but the term does not go on.
pub const LEASEHOLD_EVENT_EXTENDED: c_int = 7;
/// The members of leasehold_event_roster() have changed. leasehold_event_members() returns the members now,
/// leasehold_event_members_before() those at the previous event of this kind, so the difference between the two is complete. Of several
/// unread events, a roster keeps only the newest. Changes that cancel each other out are not reported. The first event reports the
/// members that are there at the beginning, also if there are none.
pub const LEASEHOLD_EVENT_MEMBERS_CHANGED: c_int = 8;
/// The Pod of the leader leasehold_event_holder() has the IP address leasehold_event_address(). "" means that the address was not found:
/// there is no such Pod, this process may not read it, or it has no address yet. Only with the option leader-address=yes. The event
/// comes once after each LEADER_CHANGED that names a leader, unless the leader changes again first.
pub const LEASEHOLD_EVENT_LEADER_ADDRESS: c_int = 9;
/// After leasehold_group_work_paused(): the library tries to renew the lease while the work stays frozen. RESUMED or STOP_WORK follows.
pub const LEASEHOLD_EVENT_PAUSED: c_int = 10;
/// The lease was renewed, and nobody else has led meanwhile: the frozen work of this term may continue, with the same fencing token. It
/// may run until leasehold_event_leading_until_ns(), as after STARTED_LEADING.
pub const LEASEHOLD_EVENT_RESUMED: c_int = 11;

/// See `LEASEHOLD_REASON_*`.
pub const LEASEHOLD_REASON_NONE: c_int = 0;
/// the leader could not renew the lease in time
pub const LEASEHOLD_REASON_RENEW_DEADLINE: c_int = 1;
/// another holder is in the lock, or the lock was emptied, damaged or deleted: stop at once
pub const LEASEHOLD_REASON_LOST: c_int = 2;
/// leasehold_group_resign() was called
pub const LEASEHOLD_REASON_RESIGNED: c_int = 3;
/// leasehold_group_close() or leasehold_service_stop() was called
pub const LEASEHOLD_REASON_CLOSED: c_int = 4;
/// the program called leasehold_group_work_stopped() before any STOP_WORK
pub const LEASEHOLD_REASON_WORK_ENDED: c_int = 5;

/// takes part in the election
pub const LEASEHOLD_CANDIDATE: c_int = 0;
/// only watches the lock, and never writes to it
pub const LEASEHOLD_OBSERVER: c_int = 1;

/// For leasehold_group_resign(): never campaign again.
pub const LEASEHOLD_FOREVER: u64 = u64::MAX;

/// The current term. All fields belong to the same moment, see leasehold_group_term(). Set `size` to sizeof(struct leasehold_term) before
/// the call.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct leasehold_term {
    /// The field `size` of the C struct.
    pub size: usize,
    /// counts the terms of this group in this process, from 1
    pub number: u64,
    /// CLOCK_BOOTTIME; each renewal moves it
    pub leading_until_ns: u64,
    /// fencing token: a decimal number that is larger in each later term, also in other processes
    pub token: [c_char; 64],
    /// changes when the lock object is deleted and created again; tokens still grow then
    pub lock_uid: [c_char; 64],
}

/// The content of the lock, see leasehold_group_record(). Set `size` to sizeof(struct leasehold_record) before the call. A field is 0 or ""
/// if the lock does not contain it.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct leasehold_record {
    /// The field `size` of the C struct.
    pub size: usize,
    /// LEASEHOLD_RECORD_\*
    pub state: c_int,
    /// how often the holder has changed, as counted in the lock
    pub transitions: u32,
    /// as written in the lock
    pub lease_duration_ns: u64,
    /// when the holder acquired the lock: microseconds since 1970, by the holder's clock
    pub acquired_us: i64,
    /// when the holder last renewed, by the same clock
    pub renewed_us: i64,
    /// when this process received the record: CLOCK_BOOTTIME of this machine
    pub known_at_ns: u64,
    /// this process waits until this time for the holder to renew: CLOCK_BOOTTIME of this machine
    pub valid_until_ns: u64,
    /// of the lock object
    pub resource_version: u64,
    /// fencing token of the holder's term, if the holder uses Leasehold and has renewed once
    pub token: [c_char; 64],
    /// The field `lock_uid` of the C struct.
    pub lock_uid: [c_char; 64],
    /// The field `holder` of the C struct.
    pub holder: [c_char; 256],
    /// 1: the holder uses Leasehold
    pub is_leasehold: c_int,
}

/// the server has not answered yet
pub const LEASEHOLD_RECORD_UNKNOWN: c_int = 0;
/// there is no such lock
pub const LEASEHOLD_RECORD_ABSENT: c_int = 1;
/// the lock names no holder: it was released, or a person has emptied it
pub const LEASEHOLD_RECORD_EMPTIED: c_int = 2;
/// See `LEASEHOLD_RECORD_*`.
pub const LEASEHOLD_RECORD_UNREADABLE: c_int = 3;
/// See `LEASEHOLD_RECORD_*`.
pub const LEASEHOLD_RECORD_HELD: c_int = 4;

/// See `LEASEHOLD_LATENCY_*`.
pub const LEASEHOLD_LATENCY_BUCKETS: c_int = 12;

/// Counts since the group was opened, see leasehold_group_statistics(). Set `size` to sizeof(struct leasehold_statistics) before the call.
/// Later releases append fields.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct leasehold_statistics {
    /// The field `size` of the C struct.
    pub size: usize,
    /// terms of this process
    pub terms: u64,
    /// terms that ended with LEASEHOLD_REASON_RENEW_DEADLINE or LEASEHOLD_REASON_LOST
    pub losses: u64,
    /// changes to another leader that this process has seen
    pub leader_changes: u64,
    /// reads of the lock that the server answered
    pub reads: u64,
    /// The field `failed_reads` of the C struct.
    pub failed_reads: u64,
    /// writes of the lock that the server acknowledged, not only renewals
    pub writes: u64,
    /// writes that were rejected (409) because another client had written in between
    pub conflicts: u64,
    /// writes that were rejected with another 4xx status, or could not be sent
    pub refused_writes: u64,
    /// writes without an answer, or with one that does not say whether the write was applied
    pub unknown_writes: u64,
    /// how often the watch of the lock ended and was opened again
    pub watch_ends: u64,
    /// renewals that were acknowledged in time
    pub renewals: u64,
    /// time that was left of the term when the latest renewal was acknowledged; 0: no renewal yet
    pub slack_ns: u64,
    /// the smallest slack_ns so far; UINT64_MAX: no renewal yet
    pub least_slack_ns: u64,
    /// sum over all renewals of the time from sending to acknowledgement
    pub latency_sum_ns: u64,
    /// latency\[i\] counts renewals that took longer than leasehold_latency_bound_ns(i - 1), and at most leasehold_latency_bound_ns(i).
    pub latency: [u64; LEASEHOLD_LATENCY_BUCKETS as usize + 1],
    /// terms that could not be renewed in time, with their work frozen instead of stopped
    pub pauses: u64,
    /// pauses after which the same term continued
    pub resumes: u64,
}
