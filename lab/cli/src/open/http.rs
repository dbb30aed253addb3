//! A minimal HTTP server for a local page: one request per connection, with limits on size and
//! time. It refuses requests that another site's page has sent.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use page::{RUN_REQUEST_BYTES_MAX, Route};

use crate::terminal::output::secrets;

/// Longest head of a request, in bytes.
const HEAD_BYTES_MAX: u64 = 16 << 10;
/// Most headers of a request.
const HEADERS_MAX: usize = 100;
/// The most requests that are served at a time; further connections are closed.
const AT_ONCE_MAX: usize = 16;
/// The timeout for receiving a request, and for each write of the response.
const TIMEOUT: Duration = Duration::from_secs(10);
/// How long the server waits after `accept` has failed.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// An HTTP request.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) method: String,
    /// The path without its query string.
    pub(super) path: String,
    pub(super) body: Vec<u8>,
    host: String,
    origin: Option<String>,
    is_json: bool,
}

/// An HTTP response.
#[derive(Debug)]
pub(super) struct Response {
    status: u16,
    kind: &'static str,
    body: Vec<u8>,
}

impl Response {
    pub(super) fn ok(kind: &'static str, body: impl Into<Vec<u8>>) -> Self {
        Self {
            status: 200,
            kind,
            body: body.into(),
        }
    }

    pub(super) fn refused(status: u16, why: &str) -> Self {
        Self {
            status,
            kind: "text/plain; charset=utf-8",
            body: format!("{why}\n").into_bytes(),
        }
    }

    fn write(&self, mut stream: &TcpStream) -> io::Result<()> {
        let reason = if self.status == 200 { "OK" } else { "Refused" };
        let head = format!(
            "HTTP/1.1 {} {reason}\r\nContent-Type: {}\r\nContent-Length: {}\r\n\
             Connection: close\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n\
             X-Frame-Options: DENY\r\nReferrer-Policy: no-referrer\r\n\
             Cross-Origin-Resource-Policy: same-origin\r\n\
             Content-Security-Policy: default-src 'none'; script-src 'unsafe-inline' data:; \
             style-src 'unsafe-inline'; connect-src 'self'; base-uri 'none'; form-action 'none'\
             \r\n\r\n",
            self.status,
            self.kind,
            self.body.len()
        );
        stream.write_all(head.as_bytes())?;
        stream.write_all(&secrets::hide_bytes(&self.body))?;
        stream.flush()
    }
}

/// A request handler. Its second argument returns whether the browser is still waiting.
pub(super) type Answer<'a> = dyn Fn(&Request, &dyn Fn() -> bool) -> Response + Sync + 'a;

/// Answers the requests of the clients that it `admits`, until the program ends.
pub(super) fn serve(
    listener: &TcpListener,
    port: u16,
    admits: &dyn Fn(SocketAddr) -> bool,
    answer: &Answer<'_>,
) {
    secrets::stop_learning();
    let busy = AtomicUsize::new(0);
    let is_admitted = |stream: &TcpStream| stream.peer_addr().is_ok_and(admits);
    thread::scope(|scope| {
        for stream in listener.incoming().filter_map(accepted).filter(is_admitted) {
            if busy.fetch_add(1, Ordering::SeqCst) >= AT_ONCE_MAX {
                busy.fetch_sub(1, Ordering::SeqCst);
                continue;
            }
            scope.spawn(|| {
                // An error only means that the client has gone.
                let _gone = talk(stream, port, answer);
                busy.fetch_sub(1, Ordering::SeqCst);
            });
        }
    });
}

/// Returns an accepted connection. After an error it pauses, so that descriptors can be freed.
fn accepted(stream: io::Result<TcpStream>) -> Option<TcpStream> {
    if stream.is_err() {
        thread::sleep(ACCEPT_PAUSE);
    }
    stream.ok()
}

/// A reader with one deadline for the whole request, so that a slow sender gets no more time.
struct Sender<'s> {
    stream: &'s TcpStream,
    until: Instant,
}

impl Read for Sender<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let left = self.until.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return Err(io::ErrorKind::TimedOut.into());
        }
        self.stream.set_read_timeout(Some(left))?;
        self.stream.read(buffer)
    }
}

fn talk(stream: TcpStream, port: u16, answer: &Answer<'_>) -> io::Result<()> {
    stream.set_read_timeout(Some(TIMEOUT))?;
    stream.set_write_timeout(Some(TIMEOUT))?;
    // Browsers open connections in advance. Send nothing on an idle connection, or the browser
    // would take those bytes for the response to a later request.
    if stream.peek(&mut [0])? == 0 {
        return Ok(());
    }
    let mut sender = Sender {
        stream: &stream,
        until: Instant::now() + TIMEOUT,
    };
    match read(BufReader::new(&mut sender)) {
        Ok(request) => match foreign(&request, port) {
            Some(why) => Response::refused(403, why).write(&stream),
            None => answer(&request, &|| is_there(&stream)).write(&stream),
        },
        Err(Refusal(status, why)) => {
            Response::refused(status, why).write(&stream)?;
            // Drain the input, because closing with unread data would discard the response.
            stream.shutdown(Shutdown::Write)?;
            io::copy(&mut sender, &mut io::sink()).map(|_| ())
        }
    }
}

/// Returns whether the browser is still waiting, that is, has not closed the connection.
fn is_there(stream: &TcpStream) -> bool {
    let next = stream.set_nonblocking(true);
    let next = next.and_then(|()| stream.peek(&mut [0]));
    let is_there = match next {
        Ok(bytes) => bytes > 0,
        Err(why) => why.kind() == io::ErrorKind::WouldBlock,
    };
    stream.set_nonblocking(false).is_ok() && is_there
}

/// The status code and the reason of a refused request.
#[derive(Debug, PartialEq, Eq)]
struct Refusal(u16, &'static str);

const MALFORMED: Refusal = Refusal(400, "malformed HTTP request");
const HEAD_TOO_LONG: Refusal = Refusal(431, "the request headers are too long or incomplete");

fn read(mut stream: impl BufRead) -> Result<Request, Refusal> {
    let bytes = head(&mut stream)?;
    let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
    let mut head = httparse::Request::new(&mut headers);
    match head.parse(&bytes) {
        Ok(httparse::Status::Complete(_)) => {}
        Err(httparse::Error::TooManyHeaders) => return Err(HEAD_TOO_LONG),
        _ => return Err(MALFORMED),
    }
    let target = head.path.unwrap_or_default();
    Ok(Request {
        method: head.method.unwrap_or_default().to_owned(),
        path: target.split('?').next().unwrap_or_default().to_owned(),
        host: header(&head, "host").unwrap_or_default(),
        origin: header(&head, "origin"),
        is_json: header(&head, "content-type").is_some_and(|it| it.starts_with("application/json")),
        body: body(&head, stream)?,
    })
}

/// Reads everything up to the first empty line.
fn head(stream: impl BufRead) -> Result<Vec<u8>, Refusal> {
    let mut stream = stream.take(HEAD_BYTES_MAX);
    let mut head = Vec::new();
    while !head.ends_with(b"\n\r\n") && !head.ends_with(b"\n\n") {
        if stream.read_until(b'\n', &mut head).map_err(|_| MALFORMED)? == 0 {
            return Err(HEAD_TOO_LONG);
        }
    }
    Ok(head)
}

/// Returns the value of a header, in lower case.
fn header(head: &httparse::Request<'_, '_>, name: &str) -> Option<String> {
    let mut headers = head.headers.iter();
    let found = headers.rfind(|it| it.name.eq_ignore_ascii_case(name))?;
    Some(String::from_utf8_lossy(found.value).to_ascii_lowercase())
}

fn body(head: &httparse::Request<'_, '_>, mut stream: impl Read) -> Result<Vec<u8>, Refusal> {
    if header(head, "transfer-encoding").is_some() {
        return Err(Refusal(411, "Content-Length is required"));
    }
    let length = header(head, "content-length").map_or(Ok(0), |it| it.parse());
    let length = length.map_err(|_| MALFORMED)?;
    if length
        > head
            .path
            .and_then(Route::of)
            .map_or(RUN_REQUEST_BYTES_MAX, Route::bytes_max)
    {
        return Err(Refusal(
            413,
            "a request has at most 2 MiB, listings and logs 32 MiB",
        ));
    }
    let mut body = vec![0; length];
    stream.read_exact(&mut body).map_err(|_| MALFORMED)?;
    Ok(body)
}

/// Returns the reason to refuse a request that may come from another site's page, by DNS rebinding
/// or across origins; `None` if the request is acceptable.
fn foreign(request: &Request, port: u16) -> Option<&'static str> {
    let port = port.to_string();
    let is_own = |host: &str| {
        // Browsers omit the default port.
        let (name, given) = host.split_once(':').unwrap_or((host, "80"));
        ["127.0.0.1", "localhost"].contains(&name) && given == port
    };
    if !is_own(&request.host) {
        return Some("open this page as localhost or 127.0.0.1, with its own port");
    }
    let origin = request.origin.as_deref();
    if origin.is_some_and(|it| !it.strip_prefix("http://").is_some_and(is_own)) {
        return Some("another site's page has sent this");
    }
    // A page cannot send JSON to another origin without a CORS preflight.
    (request.method == "POST" && !request.is_json).then_some("a POST request must be JSON")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(text: &str) -> Option<u16> {
        match read(text.as_bytes()) {
            Err(Refusal(status, _)) => Some(status),
            Ok(request) => foreign(&request, 80).map(|_| 403),
        }
    }

    #[test]
    fn a_page_of_this_machine_is_heard() {
        let text = "POST /api/play?x HTTP/1.1\r\nHost: localhost:80\r\nOrigin: http://127.0.0.1:80\
                    \r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}";
        assert_eq!(refused(text), None);
        let request = read(text.as_bytes()).unwrap();
        assert_eq!(
            (request.path.as_str(), request.body.as_slice()),
            ("/api/play", &b"{}"[..])
        );
        let usual = "GET / HTTP/1.1\r\nHost: localhost\r\nOrigin: http://localhost\r\n\r\n";
        assert_eq!(refused(usual), None, "browsers leave out port 80");
    }

    #[test]
    fn who_sends_too_much_still_hears_why_it_is_refused() {
        let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
        let address = listener.local_addr().unwrap();
        let browser = thread::spawn(move || {
            let mut stream = TcpStream::connect(address).unwrap();
            let body = vec![b' '; 3 << 20];
            let head = format!("POST / HTTP/1.1\r\nContent-Length: {}\r\n\r\n", body.len());
            stream.write_all(head.as_bytes()).unwrap();
            stream.write_all(&body).unwrap();
            stream.shutdown(Shutdown::Write).unwrap();
            let mut heard = String::new();
            stream.read_to_string(&mut heard).unwrap();
            heard
        });
        let (stream, _) = listener.accept().unwrap();
        talk(stream, address.port(), &|_, _| {
            Response::ok("text/plain", "")
        })
        .unwrap();
        let heard = browser.join().unwrap();
        assert!(heard.starts_with("HTTP/1.1 413 "), "{heard}");
    }

    #[test]
    fn a_browser_that_has_gone_is_noticed() {
        let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
        let browser = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let (stream, _) = listener.accept().unwrap();
        assert!(is_there(&stream));
        drop(browser);
        assert_eq!(stream.peek(&mut [0]).unwrap(), 0, "its end has arrived");
        assert!(!is_there(&stream));
    }

    #[test]
    fn other_names_other_sites_and_plain_forms_are_turned_away() {
        for text in [
            "GET / HTTP/1.1\r\nHost: example.com\r\n\r\n",
            "GET / HTTP/1.1\r\n\r\n",
            "GET / HTTP/1.1\r\nHost: localhost:80\r\nOrigin: http://example.com\r\n\r\n",
            "GET / HTTP/1.1\r\nHost: localhost:80\r\nOrigin: null\r\n\r\n",
            "POST / HTTP/1.1\r\nHost: localhost:80\r\nContent-Type: text/plain\r\n\r\n",
        ] {
            assert_eq!(refused(text), Some(403), "{text}");
        }
    }

    #[test]
    fn what_is_too_long_or_garbled_is_refused_before_it_is_read() {
        let long = format!("GET / HTTP/1.1\r\nX: {}\r\n\r\n", "x".repeat(20_000));
        assert_eq!(refused(&long), Some(431));
        let body = "POST / HTTP/1.1\r\nHost: localhost:80\r\nContent-Length: 99999999\r\n\r\n";
        assert_eq!(refused(body), Some(413));
        for text in ["", "GET\r\n\r\n", "GET / HTTP/1.1\r\nnonsense\r\n\r\n"] {
            assert!(refused(text).is_some(), "{text}");
        }
    }
}
