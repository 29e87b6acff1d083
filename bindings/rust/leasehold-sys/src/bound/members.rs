// Written by bind.py from leasehold.h. Change the header, and run bind.py.

use std::ffi::{c_char, c_int, c_void};

use super::{leasehold_members, leasehold_options, leasehold_roster, leasehold_service};

/// the server reports this phase, no phase, or one that the library does not know
pub const LEASEHOLD_POD_UNKNOWN: c_int = 0;
/// See `LEASEHOLD_POD_*`.
pub const LEASEHOLD_POD_PENDING: c_int = 1;
/// See `LEASEHOLD_POD_*`.
pub const LEASEHOLD_POD_RUNNING: c_int = 2;
/// See `LEASEHOLD_POD_*`.
pub const LEASEHOLD_POD_SUCCEEDED: c_int = 3;
/// See `LEASEHOLD_POD_*`.
pub const LEASEHOLD_POD_FAILED: c_int = 4;

/// See `LEASEHOLD_MEMBER_*`.
pub const LEASEHOLD_MEMBER_ADDED: c_int = 1;
/// See `LEASEHOLD_MEMBER_*`.
pub const LEASEHOLD_MEMBER_REMOVED: c_int = 2;
/// See `LEASEHOLD_MEMBER_*`.
pub const LEASEHOLD_MEMBER_CHANGED: c_int = 3;

/// Receives one difference, a LEASEHOLD_MEMBER_\*. The member is at `index` of `members`. `members` is the set `before` if the member was
/// removed, otherwise the set `after`.
pub type leasehold_members_compare_fn = unsafe extern "C" fn(user: *mut c_void, difference: c_int, members: *const leasehold_members, index: usize);

unsafe extern "C" {
    /// Follows the Pods that are members, from the next leasehold_service_dispatch() on. LEASEHOLD_EVENT_MEMBERS_CHANGED reports each change.
    ///
    /// Four settings say which Pods are members. `overrides` may change them for this roster; NULL: those of the service.
    ///  - namespace, selector: the namespace and the labels of the Pods
    ///  - member-pods: all of these Pods, or only those that are running and ready
    ///  - watch-refresh-interval: how often the service lists the Pods again
    ///
    /// The process needs permission to list and watch Pods. Otherwise LEASEHOLD_EVENT_WARNING names what is missing, and the service retries.
    ///
    /// If the service has a roster with the same settings already, you get another reference to it. Both users share one watch, and each event
    /// comes only once. To get the members that were reported before, call leasehold_roster_members().
    ///
    /// \*ret is a reference that the caller owns. When the last reference is dropped, the roster ends, and no event follows. When the service
    /// closes, the roster ends, too, and keeps the members that it knew last.
    ///
    /// Errors, with a sentence from leasehold_service_error(): LEASEHOLD_ERR_OPTION (`overrides` has a setting that must be the same for the
    /// whole service), LEASEHOLD_ERR_STATE (the service is stopping or has closed), LEASEHOLD_ERR_MEMORY, LEASEHOLD_ERR_ARGUMENT,
    /// LEASEHOLD_ERR_FORKED.
    pub fn leasehold_roster_open(ret: *mut *mut leasehold_roster, s: *mut leasehold_service, overrides: *const leasehold_options) -> c_int;

    /// Adds a reference. Returns r. NULL is allowed.
    pub fn leasehold_roster_ref(r: *mut leasehold_roster) -> *mut leasehold_roster;

    /// Drops a reference. NULL is allowed. Returns NULL.
    pub fn leasehold_roster_unref(r: *mut leasehold_roster) -> *mut leasehold_roster;

    /// Gets the members that are known now. They can be newer than those of the last LEASEHOLD_EVENT_MEMBERS_CHANGED.
    ///
    /// While the server cannot be reached, these are the members that were known last.
    ///
    /// Returns 1 and sets \*ret to a reference that the caller owns (leasehold_members_unref()), or returns 0 if the server has sent no list yet.
    /// Errors: LEASEHOLD_ERR_MEMORY, LEASEHOLD_ERR_ARGUMENT, LEASEHOLD_ERR_FORKED.
    pub fn leasehold_roster_members(r: *mut leasehold_roster, ret: *mut *mut leasehold_members) -> c_int;

    /// Return properties of the roster that never change. The strings are valid as long as your reference. For a NULL roster they are NULL.
    pub fn leasehold_roster_namespace(r: *const leasehold_roster) -> *const c_char;

    /// Return properties of the roster that never change. The strings are valid as long as your reference. For a NULL roster they are NULL.
    ///
    /// "": every Pod of the namespace
    pub fn leasehold_roster_selector(r: *const leasehold_roster) -> *const c_char;

    /// Adds a reference. Returns m. NULL is allowed.
    pub fn leasehold_members_ref(m: *mut leasehold_members) -> *mut leasehold_members;

    /// Drops a reference. NULL is allowed. Returns NULL.
    pub fn leasehold_members_unref(m: *mut leasehold_members) -> *mut leasehold_members;

    /// Returns the number of members; 0 for NULL.
    pub fn leasehold_members_count(m: *const leasehold_members) -> usize;

    /// Finds a member by its name. Returns true and sets \*ret_index, or returns false and leaves it unchanged. `ret_index` may be NULL.
    pub fn leasehold_members_find(m: *const leasehold_members, name: *const c_char, ret_index: *mut usize) -> bool;

    /// Return properties of the member at `index`, which counts from 0. If there is no such member, or `m` is NULL, they return NULL, 0 or
    /// false.
    pub fn leasehold_members_name(m: *const leasehold_members, index: usize) -> *const c_char;

    /// Return properties of the member at `index`, which counts from 0. If there is no such member, or `m` is NULL, they return NULL, 0 or
    /// false.
    ///
    /// differs for a later Pod of the same name
    pub fn leasehold_members_uid(m: *const leasehold_members, index: usize) -> *const c_char;

    /// Return properties of the member at `index`, which counts from 0. If there is no such member, or `m` is NULL, they return NULL, 0 or
    /// false.
    ///
    /// IP address; "": none yet
    pub fn leasehold_members_address(m: *const leasehold_members, index: usize) -> *const c_char;

    /// Return properties of the member at `index`, which counts from 0. If there is no such member, or `m` is NULL, they return NULL, 0 or
    /// false.
    ///
    /// "": not scheduled yet
    pub fn leasehold_members_node(m: *const leasehold_members, index: usize) -> *const c_char;

    /// Return properties of the member at `index`, which counts from 0. If there is no such member, or `m` is NULL, they return NULL, 0 or
    /// false.
    ///
    /// LEASEHOLD_POD_\*
    pub fn leasehold_members_phase(m: *const leasehold_members, index: usize) -> c_int;

    /// Return properties of the member at `index`, which counts from 0. If there is no such member, or `m` is NULL, they return NULL, 0 or
    /// false.
    ///
    /// the Pod's condition Ready is true
    pub fn leasehold_members_ready(m: *const leasehold_members, index: usize) -> bool;

    /// Return properties of the member at `index`, which counts from 0. If there is no such member, or `m` is NULL, they return NULL, 0 or
    /// false.
    ///
    /// the Pod is being deleted
    pub fn leasehold_members_terminating(m: *const leasehold_members, index: usize) -> bool;

    /// Returns the time at which the server created the Pod, in microseconds since 1970; 0 if the server does not say.
    pub fn leasehold_members_since_us(m: *const leasehold_members, index: usize) -> i64;

    /// Returns the name of a phase, as in the Kubernetes API: "Pending", "Running", …, "Unknown". Any int is allowed. The string is static.
    pub fn leasehold_pod_phase_name(phase: c_int) -> *const c_char;

    /// Calls `fn` for each difference between the sets `before` and `after`, in the order of the names.
    ///
    /// A NULL set has no members. If `fn` is NULL, the differences are only counted. A Pod that was deleted and created again under the same
    /// name is reported as REMOVED, then as ADDED.
    ///
    /// Returns the number of differences.
    pub fn leasehold_members_compare(before: *const leasehold_members, after: *const leasehold_members, callback: Option<leasehold_members_compare_fn>, user: *mut c_void) -> c_int;
}
