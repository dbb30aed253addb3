//! What the system tells about other processes.

use std::io;
use std::os::windows::io::{FromRawHandle, OwnedHandle};

use windows_sys::Win32::Foundation::{ERROR_INVALID_PARAMETER, FILETIME, WAIT_OBJECT_0};
use windows_sys::Win32::System::Threading::{
    GetProcessTimes, OpenProcess, PROCESS_QUERY_LIMITED_INFORMATION, PROCESS_SYNCHRONIZE,
    WaitForSingleObject,
};

use crate::Process;

/// Returns a word for the time at which a process has started, which tells it from a later one with
/// its id. Returns `None` if it has ended, even if another still has a handle of it.
///
/// # Errors
/// The system cannot be asked now, or the process is closed to this user.
#[expect(
    unsafe_code,
    reason = "the standard library does not wrap these functions"
)]
pub fn start_time(id: u32) -> io::Result<Option<String>> {
    let rights = PROCESS_QUERY_LIMITED_INFORMATION | PROCESS_SYNCHRONIZE;
    let [mut created, mut exited, mut kernel, mut user] = [FILETIME::default(); 4];
    // SAFETY: the handle is used only if it is valid, and is closed once. The times outlive the
    // call that writes them.
    unsafe {
        let process = OpenProcess(rights, 0, id);
        if process.is_null() {
            let error = io::Error::last_os_error();
            let is_gone = error.raw_os_error() == Some(ERROR_INVALID_PARAMETER.cast_signed());
            return if is_gone { Ok(None) } else { Err(error) };
        }
        let _closes = OwnedHandle::from_raw_handle(process);
        if WaitForSingleObject(process, 0) == WAIT_OBJECT_0 {
            return Ok(None);
        }
        if GetProcessTimes(process, &mut created, &mut exited, &mut kernel, &mut user) == 0 {
            return Err(io::Error::last_os_error());
        }
    }
    Ok(Some(format!(
        "{}.{}",
        created.dwHighDateTime, created.dwLowDateTime
    )))
}

/// Describes a process.
///
/// # Errors
/// Always, because Windows does not show the arguments of other processes in a simple way.
pub fn describe(_id: u32) -> io::Result<Option<Process>> {
    Err(io::ErrorKind::Unsupported.into())
}
