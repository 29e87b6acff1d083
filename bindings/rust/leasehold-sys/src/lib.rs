//! Raw bindings to the C library of Leasehold: leader election and cluster membership for Kubernetes.
//!
//! The functions are those of `leasehold/leasehold.h`, with the comments of that header as their documentation. They are unsafe, and a program
//! has to follow the contract of each. Use the safe crate `leasehold` instead, unless you need a function that it does not have.
//!
//! **Where the library comes from**: the build looks for an installed libleasehold by `pkg-config`. If there is none, it compiles the source in
//! this package, which needs a C compiler, binutils, and the development files of libcurl 7.88, jansson and libyaml. With the feature `bundled`
//! it always compiles that source. If the variable `LEASEHOLD_NO_BUNDLED` is set, it never does.
#![allow(non_camel_case_types)]

#[rustfmt::skip]
mod bound;
pub use bound::*;

#[cfg(feature = "vendored")]
use curl_sys as _; // links libcurl

#[cfg(feature = "testing")]
unsafe extern "C" {
    /// [`leasehold_service_open()`] of the test double. All other functions of the library take its services, except those below.
    pub fn leasehold_testing_service_open(
        ret: *mut *mut leasehold_service,
        o: *mut leasehold_options,
    ) -> std::ffi::c_int;

    /// [`leasehold_service_run()`] for a service of the test double.
    pub fn leasehold_testing_service_run(
        s: *mut leasehold_service,
        on_event: Option<
            unsafe extern "C" fn(user: *mut std::ffi::c_void, e: *const leasehold_event) -> std::ffi::c_int,
        >,
        user: *mut std::ffi::c_void,
    ) -> std::ffi::c_int;

    /// [`leasehold_service_dispatch()`] for a service of the test double.
    pub fn leasehold_testing_service_dispatch(s: *mut leasehold_service) -> std::ffi::c_int;

    /// [`leasehold_service_fd()`] for a service of the test double.
    pub fn leasehold_testing_service_fd(s: *const leasehold_service) -> std::ffi::c_int;

    /// [`leasehold_service_unref()`] for a service of the test double.
    pub fn leasehold_testing_service_unref(s: *mut leasehold_service) -> *mut leasehold_service;
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::ffi::CStr;

    #[test]
    fn the_library_is_linked_and_of_this_version() {
        // SAFETY: the function has no conditions.
        let version = unsafe { leasehold_version() };
        let digits: Vec<u32> = env!("CARGO_PKG_VERSION").split('.').map(|part| part.parse().unwrap()).collect();
        assert_eq!(version, digits[0] << 16 | digits[1] << 8 | digits[2]);
    }

    #[test]
    fn codes_have_sentences() {
        // SAFETY: any code is allowed, and the string is static.
        let sentence = unsafe { CStr::from_ptr(leasehold_strerror(LEASEHOLD_ERR_FORKED)) };
        assert!(sentence.to_str().unwrap().contains("fork"), "{sentence:?}");
    }
}
