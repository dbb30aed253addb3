//! Reads and writes the frames or packets of a TAP or TUN device.

use std::io;
use std::os::fd::{AsRawFd, RawFd};

use tokio::io::Interest;
use tokio::io::unix::AsyncFd;
use tun_tap::{Iface, Mode};

/// The maximum size of a frame or packet from a device; far above any network's MTU.
pub(crate) const FRAME_MAX: usize = 1 << 16;

/// An open device; it is removed on drop.
pub(crate) struct Device {
    iface: AsyncFd<Raw>,
}

struct Raw(Iface);

impl AsRawFd for Raw {
    fn as_raw_fd(&self) -> RawFd {
        self.0.as_raw_fd()
    }
}

impl Device {
    /// Opens a TAP device, for Ethernet frames.
    pub(crate) fn tap(name: &str) -> io::Result<Self> {
        Self::open(name, Mode::Tap)
    }

    /// Opens a TUN device, for IP packets.
    pub(crate) fn tun(name: &str) -> io::Result<Self> {
        Self::open(name, Mode::Tun)
    }

    #[expect(unsafe_code, reason = "the driver's registration asks for a promise")]
    fn open(name: &str, mode: Mode) -> io::Result<Self> {
        let iface = Iface::without_packet_info(name, mode)?;
        iface.set_non_blocking()?;
        // SAFETY: `Raw` owns the open descriptor, and the `AsyncFd` owns `Raw`.
        let iface = unsafe { AsyncFd::register_with_interest(Raw(iface), Interest::READABLE) }?;
        Ok(Self { iface })
    }

    /// Reads the next frame or packet that the kernel sends into `buffer`, and returns its length.
    pub(crate) async fn receive(&self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = |raw: &Raw| raw.0.recv(buffer);
        self.iface.async_io(Interest::READABLE, read).await
    }

    /// Delivers a frame or packet to the kernel. It is dropped while the adapter is down.
    pub(crate) fn send(&self, bytes: &[u8]) {
        let _lost = self.iface.get_ref().0.send(bytes);
    }
}
