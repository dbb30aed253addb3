//! The extended operation by which a member server has the controller validate a client's NTLM
//! response. It stands for the Netlogon service of Windows (docs/adr/0128).

use rasn_ldap::{ExtendedRequest, ProtocolOp, ResultCode};

use super::answer;
use crate::ntlm::{Response, encode_reply};
use crate::store::{Call, Caller, Store};

/// The OID of the operation. It is our own, made of a UUID (ITU-T X.667).
pub(super) const OID: &str = "2.25.304207442722729260676394460845437853592";

/// Builds the request.
pub(crate) fn request(response: &Response) -> ProtocolOp {
    ProtocolOp::ExtendedReq(ExtendedRequest {
        request_name: OID.as_bytes().to_vec().into(),
        request_value: Some(response.encode().into()),
    })
}

/// Answers the request. The reply has a session key, so it goes only to the server that the client
/// has responded to, and only sealed: anybody else may have read the response on the network.
pub(super) fn answer(store: &Store, request: &ExtendedRequest, call: &Call<'_>) -> ProtocolOp {
    let refuse = |code, text: &str| answer::extended(answer::result(code, text), None);
    let Some(response) = request.request_value.as_deref().and_then(Response::decode) else {
        return refuse(ResultCode::ProtocolError, "the logon cannot be read");
    };
    let server = response.server_account();
    let server = server.and_then(|name| store.by_account(&name));
    if !call.sealed || server.is_none_or(|it| call.caller != Caller::Account(it.guid)) {
        let text = "00000005: only the server of a logon may ask, over a sealed connection";
        return refuse(ResultCode::InsufficientAccessRights, text);
    }
    let reply = encode_reply(&response.validate(store, call.now));
    answer::extended(answer::success(), Some(reply))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kerberos::tests::Lab;
    use crate::ntlm::decode_reply;
    use crate::ntlm::tests::response;

    #[test]
    fn only_the_server_of_a_logon_gets_its_key_and_only_sealed() {
        let mut lab = Lab::new();
        let own = Caller::Account(lab.vs1);
        for (caller, sealed, server, is_answered) in [
            (own, true, "VS1", true),
            (own, false, "VS1", false),
            (own, true, "DC1", false),
            (own, true, "NONE", false),
            (Caller::Account(lab.alice), true, "VS1", false),
            (Caller::Anonymous, true, "VS1", false),
        ] {
            let ProtocolOp::ExtendedReq(asked) = request(&response(server, "alice", "Secret.123"))
            else {
                panic!("not an extended request");
            };
            let mut call = Call::new(caller, lab.now, &mut lab.rng);
            call.sealed = sealed;
            let ProtocolOp::ExtendedResp(answered) = answer(&lab.store, &asked, &call) else {
                panic!("not an extended response");
            };
            let reply = answered.response_value.and_then(|it| decode_reply(&it));
            let account = reply.map(|it| it.unwrap().account);
            let expected = is_answered.then_some("alice");
            assert_eq!(account.as_deref(), expected, "{caller:?} {sealed} {server}");
        }
    }
}
