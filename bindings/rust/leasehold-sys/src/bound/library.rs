// Written by bind.py from leasehold.h. Change the header, and run bind.py.

use std::ffi::{c_char, c_int};

unsafe extern "C" {
    /// Returns the version of the loaded library: major \<\< 16 | minor \<\< 8 | patch.
    pub fn leasehold_version() -> u32;

    /// Returns a sentence that explains an error code. Any int is allowed. The string is static.
    pub fn leasehold_strerror(error: c_int) -> *const c_char;

    /// Returns the name of a LEASEHOLD_REASON_\*, as in the JSON output of the command line: "renew_deadline", "lost", … Any int is allowed. The
    /// string is static.
    pub fn leasehold_reason_name(reason: c_int) -> *const c_char;
}
