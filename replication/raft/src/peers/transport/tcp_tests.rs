use super::*;
use crate::peers::credentials::ANY_MEMBER;
use crate::peers::transport::Lane;

fn frame(sequence: u64, len: usize) -> Frame {
    Frame { kind: 7, version: Version::FIRST, sequence, body: Bytes::from(vec![42; len]) }
}

#[test]
fn frames_survive_any_cut_of_the_stream() {
    let mut stream = BytesMut::new();
    for sequence in 0..5 {
        put_frame(&mut stream, &frame(sequence, 10 * sequence as usize));
    }
    let mut buffer = BytesMut::new();
    let mut taken = Vec::new();
    for byte in stream {
        buffer.put_u8(byte);
        taken.extend(take_frame(&mut buffer, 1 << 10).expect("nothing is damaged"));
    }
    let expected: Vec<Frame> = (0..5).map(|seq| frame(seq, 10 * seq as usize)).collect();
    assert_eq!(taken, expected);
}

#[test]
fn a_damaged_frame_ends_the_connection() {
    let mut whole = BytesMut::new();
    put_frame(&mut whole, &frame(1, 30));
    let check = |position: usize| {
        let mut damaged = whole.clone();
        damaged[position] ^= 0x40;
        let taken = take_frame(&mut damaged, 1 << 10);
        // If the damaged length is larger, the decoder waits for more bytes and returns no frame.
        assert!(!matches!(taken, Ok(Some(_))), "octet {position} changed and nobody noticed");
    };
    (0..whole.len()).for_each(check);
}

#[tokio::test]
async fn the_pace_of_a_large_frame_is_measured() {
    const PAUSE: Duration = Duration::from_millis(50);
    let (mut near, far) = tokio::io::duplex(1 << 10);
    let (frames, mut received) = mpsc::channel(2);
    let (allowance, pace, error) = (Allowance::default(), AtomicU64::new(0), Default::default());
    allowance.trust(Lane::Bulk);
    let sending = async {
        for (len, is_measured) in [(4 << 10, false), (2 * limits::PACE_BYTES_MIN, true)] {
            let mut stream = BytesMut::new();
            put_frame(&mut stream, &frame(1, len));
            near.write_all(&stream[..2 << 10]).await.expect("writes");
            tokio::time::sleep(PAUSE).await;
            near.write_all(&stream[2 << 10..]).await.expect("writes");
            assert_eq!(received.recv().await, Some(frame(1, len)));
            let measured = Some(pace.load(Ordering::Relaxed)).filter(|pace| *pace > 0);
            assert_eq!(measured.is_some(), is_measured);
            assert!(measured <= slow_links::pace(len, PAUSE));
        }
        drop(near);
    };
    tokio::join!(read_frames(far, frames, &allowance, &pace, &error), sending).0.expect("reads");
}

/// Creates a certificate authority, and a certificate with its key for each name.
fn certificates(names: &[&str]) -> (String, Vec<(String, String)>) {
    certificates_of(names, 1975, 4096)
}

/// As [`certificates`], valid in these years.
fn certificates_of(names: &[&str], from: i32, until: i32) -> (String, Vec<(String, String)>) {
    let key = rcgen::KeyPair::generate().expect("draws a key");
    let mut parameters = rcgen::CertificateParams::new(Vec::<String>::new()).expect("no names");
    parameters.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    let authority = parameters.self_signed(&key).expect("signs itself");
    let issuer = rcgen::Issuer::from_params(&parameters, &key);
    let issue = |name: &&str| {
        let key = rcgen::KeyPair::generate().expect("draws a key");
        let names = vec![(*name).to_owned(), ANY_MEMBER.to_owned()];
        let mut parameters = rcgen::CertificateParams::new(names).expect("valid names");
        parameters.not_before = rcgen::date_time_ymd(from, 1, 1);
        parameters.not_after = rcgen::date_time_ymd(until, 1, 1);
        let certificate = parameters.signed_by(&key, &issuer).expect("signs");
        (certificate.pem(), key.serialize_pem())
    };
    (authority.pem(), names.iter().map(issue).collect())
}

/// A folder with the key files of members 1 and 2. Member 1 has founded a cluster.
struct Keys(tempfile::TempDir);

impl Keys {
    fn new() -> Keys {
        let keys = Keys(tempfile::tempdir().expect("a temporary directory"));
        keys.member(1).found_authority().expect("founds an authority");
        keys
    }

    fn member(&self, id: u64) -> TcpTransport {
        let path = self.0.path().join(id.to_string());
        TcpTransport::open(&path, MemberId(id)).expect("opens")
    }
}

/// Connects the client, and returns both ends. The client has sent a small frame.
async fn talk(
    server: &TcpTransport,
    client: &TcpTransport,
    expected: Expected,
) -> Result<(Connection, Connection), TransportError> {
    let mut listener = server.listen("127.0.0.1:0").await?;
    let near = client.connect(&listener.address, expected).await?;
    near.outgoing.send(frame(3, 5)).await.map_err(|_| TransportError::Closed)?;
    let far = tokio::time::timeout(Duration::from_secs(5), listener.connections.recv()).await;
    let far = far.map_err(|_| TransportError::Timeout)?.ok_or(TransportError::Closed)?;
    Ok((near, far))
}

#[tokio::test]
async fn a_new_member_gets_its_certificate_with_a_token() {
    let keys = Keys::new();
    let (founder, newcomer) = (keys.member(1), keys.member(2));
    let by_token = Expected::Cluster(founder.authority());
    let (_near, mut far) = talk(&founder, &newcomer, by_token).await.expect("connects");
    assert_eq!(far.incoming.recv().await, Some(frame(3, 5)));
    let shown = far.certificate.as_ref().expect("it shows one");
    assert!(!shown.is_for(MemberId(2)), "nobody has certified it yet");
    let issued = founder.issue(shown, MemberId(2), Role::Server).expect("issues a certificate");
    newcomer.adopt(issued).expect("stores it");

    let (mut near, mut far) =
        talk(&founder, &newcomer, Expected::Member(MemberId(1))).await.expect("connects");
    assert_eq!(far.incoming.recv().await, Some(frame(3, 5)));
    let shown = far.certificate.as_ref().expect("it shows one");
    assert!(shown.is_for(MemberId(2)) && !shown.is_for(MemberId(1)) && !shown.is_for(MemberId(22)));
    assert_eq!(shown.key(), newcomer.key());
    near.trust(Lane::Bulk);
    far.outgoing.send(frame(3, 1 << 20)).await.expect("sends");
    assert_eq!(near.incoming.recv().await, Some(frame(3, 1 << 20)));
    far.trust(Lane::Bulk);
    drop(near);
    assert_eq!(far.incoming.recv().await, None, "the other side went away");

    let wrong = talk(&founder, &newcomer, Expected::Member(MemberId(7))).await.err();
    assert!(matches!(wrong, Some(TransportError::Unwelcome(_))), "{wrong:?}");
    // Another cluster has another authority.
    let stranger = Keys::new().member(1);
    let wrong = talk(&stranger, &newcomer, by_token).await.err();
    assert!(matches!(wrong, Some(TransportError::Unwelcome(_))), "{wrong:?}");
    let wrong = talk(&stranger, &newcomer, Expected::Member(MemberId(1))).await.err();
    assert!(matches!(wrong, Some(TransportError::Unwelcome(_))), "{wrong:?}");
}

#[tokio::test]
async fn an_authority_of_the_operator_says_who_is_who() {
    let (authority, issued) = certificates(&["member-1", "member-2"]);
    let member = |(certificate, key): &(String, String)| {
        TcpTransport::with_own_authority(certificate, key, &authority).expect("usable")
    };
    let (first, second) = (member(&issued[0]), member(&issued[1]));
    let (_near, far) =
        talk(&first, &second, Expected::Member(MemberId(1))).await.expect("connects");
    let shown = far.certificate.as_ref().expect("it shows one");
    assert!(shown.is_for(MemberId(2)) && !shown.is_for(MemberId(1)) && shown.key().is_none());
    assert!(first.issue(shown, MemberId(2), Role::Server).is_ok_and(|issued| issued.is_empty()));

    let (_, strangers) = certificates(&["member-2"]);
    let stranger = member(&strangers[0]);
    let (_near, far) =
        talk(&first, &stranger, Expected::Member(MemberId(1))).await.expect("connects");
    let shown = far.certificate.as_ref().expect("it shows one");
    assert!(!shown.is_for(MemberId(2)), "another authority has signed it");
    assert!(first.issue(shown, MemberId(2), Role::Server).is_err());
}

// proves [AV-I7]
#[tokio::test]
async fn a_reinstalled_peer_counts_as_down_but_a_foreign_certificate_does_not() {
    let with_own_authority = |name| {
        let (authority, issued) = certificates(&[name]);
        TcpTransport::with_own_authority(&issued[0].0, &issued[0].1, &authority).expect("usable")
    };
    let (keys, other_keys) = (Keys::new(), Keys::new());
    let peers = [
        (keys.member(2), false),
        (other_keys.member(1), true),
        (with_own_authority("member-2"), true),
    ];
    for caller in [keys.member(1), with_own_authority("member-1")] {
        for (peer, may_serve) in &peers {
            let error = talk(peer, &caller, Expected::Member(MemberId(2))).await.err();
            assert_eq!(error.as_ref().map(TransportError::came_from_peer), Some(*may_serve));
        }
    }
}

#[tokio::test]
async fn ends_and_clocks_do_not_separate_members() {
    for (from, until) in [(2001, 2002), (3001, 3002)] {
        let (authority, issued) = certificates_of(&["member-1", "member-2"], from, until);
        let member = |(certificate, key): &(String, String)| {
            TcpTransport::with_own_authority(certificate, key, &authority).expect("usable")
        };
        let (first, second) = (member(&issued[0]), member(&issued[1]));
        let (_near, far) =
            talk(&first, &second, Expected::Member(MemberId(1))).await.expect("connects");
        assert!(far.certificate.as_ref().expect("it shows one").is_for(MemberId(2)));
    }
}

#[tokio::test]
async fn renewed_certificates_count_from_the_next_connection_on() {
    let load = || {
        let (authority, issued) = certificates(&["member-1", "member-2"]);
        let member = |(certificate, key): &(String, String)| {
            TcpTransport::with_own_authority(certificate, key, &authority).expect("usable")
        };
        (member(&issued[0]), member(&issued[1]))
    };
    let ((first, second), (first_renewed, second_renewed)) = (load(), load());
    let expected = Expected::Member(MemberId(1));
    first.renew(&first_renewed);
    assert!(talk(&first, &second, expected).await.is_err(), "they trust different authorities");
    second.renew(&second_renewed);
    assert!(talk(&first, &second, expected).await.is_ok());
}

#[tokio::test]
async fn a_stranger_may_send_one_small_frame() {
    let keys = Keys::new();
    let (founder, stranger) = (keys.member(1), keys.member(2));
    let by_token = Expected::Cluster(founder.authority());
    let (near, mut far) = talk(&founder, &stranger, by_token).await.expect("connects");
    near.outgoing.send(frame(4, 5)).await.expect("sends");
    assert_eq!(far.incoming.recv().await, Some(frame(3, 5)));
    let second = tokio::time::timeout(Duration::from_millis(200), far.incoming.recv()).await;
    assert!(second.is_err(), "the second frame waits: {second:?}");
    far.trust(Lane::Control);
    assert_eq!(far.incoming.recv().await, Some(frame(4, 5)));

    let mut listener = founder.listen("127.0.0.1:0").await.expect("listens");
    let near = stranger.connect(&listener.address, by_token).await.expect("connects");
    near.outgoing.send(frame(3, limits::HELLO_FRAME_BYTES_MAX)).await.expect("sends");
    let mut far = listener.connections.recv().await.expect("arrives");
    assert_eq!(far.incoming.recv().await, None, "the frame is too long");
}

#[tokio::test]
async fn strangers_give_way_to_later_ones() {
    let keys = Keys::new();
    let (founder, stranger) = (keys.member(1), keys.member(2));
    let by_token = Expected::Cluster(founder.authority());
    let mut listener = founder.listen("127.0.0.1:0").await.expect("listens");
    let mut ends = Vec::new();
    for _ in 0..=limits::STRANGERS_MAX {
        let near = stranger.connect(&listener.address, by_token).await.expect("connects");
        ends.push((near, listener.connections.recv().await.expect("arrives")));
    }
    assert_eq!(ends[0].1.incoming.recv().await, None, "the oldest is closed");
    let (near, far) = ends.last_mut().expect("there are many");
    near.outgoing.send(frame(3, 5)).await.expect("sends");
    assert_eq!(far.incoming.recv().await, Some(frame(3, 5)), "the newest is open");
}

#[test]
fn unusable_certificates_are_named() {
    let error = TcpTransport::with_own_authority("", "", "").err().map(|error| error.to_string());
    assert_eq!(
        error.as_deref(),
        Some("the TLS settings cannot be used: peer certificate: no certificate found")
    );
}

#[tokio::test]
async fn nobody_there_is_a_clear_error() {
    let expected = Expected::Member(MemberId(1));
    let error = Keys::new().member(1).connect("127.0.0.1:1", expected).await.err();
    assert!(matches!(error, Some(TransportError::Connect { .. })), "{error:?}");
}
