//! Windows error codes with their symbolic names.
//!
//! Sources: reference section 9; Microsoft's list of system error codes; management protocol fact
//! sheet, section 3. Event ids are a separate series, which is not in this table.

/// An error code, its symbolic name, and its meaning in a cluster.
pub type Row = (u32, &'static str, &'static str);

/// The address of Microsoft's list of error codes.
pub const DOCUMENT: &str =
    "https://learn.microsoft.com/en-us/windows/win32/debug/system-error-codes";

macro_rules! codes {
    ($($(#[doc = $meaning:literal])+ $name:ident = $number:literal $product:ident;)*) => {
        $(
            #[doc = concat!(stringify!($product), ".")]
            $(#[doc = $meaning])*
            pub const $name: u32 = $number;
        )*

        /// All error codes in the table.
        pub const ALL: &[Row] = &[$(($name, stringify!($product), concat!($($meaning),*)),)*];

        /// Returns the symbolic name of an error code.
        #[must_use]
        pub fn name(code: u32) -> Option<&'static str> {
            match code {
                $($name => Some(stringify!($product)),)*
                _ => None,
            }
        }
    };
}

codes! {
    /// Nothing went wrong.
    SUCCESS = 0 ERROR_SUCCESS;
    /// A program leaves a control code to the cluster service.
    INVALID_FUNCTION = 1 ERROR_INVALID_FUNCTION;
    /// A file that is needed, such as the program of a resource, does not exist.
    FILE_NOT_FOUND = 2 ERROR_FILE_NOT_FOUND;
    /// A folder that is needed does not exist.
    PATH_NOT_FOUND = 3 ERROR_PATH_NOT_FOUND;
    /// The account lacks a permission, for example on a computer object.
    ACCESS_DENIED = 5 ERROR_ACCESS_DENIED;
    /// The node lacks the memory to process the request.
    NOT_ENOUGH_MEMORY = 8 ERROR_NOT_ENOUGH_MEMORY;
    /// The node lacks the memory to complete the operation.
    OUT_OF_MEMORY = 14 ERROR_OUTOFMEMORY;
    /// The volume is not online.
    NOT_READY = 21 ERROR_NOT_READY;
    /// Another system has the name.
    DUPLICATE_NAME = 52 ERROR_DUP_NAME;
    /// The network has failed during a request.
    UNEXPECTED_NETWORK_ERROR = 59 ERROR_UNEXP_NET_ERR;
    /// A value is of the wrong kind or out of bounds.
    INVALID_PARAMETER = 87 ERROR_INVALID_PARAMETER;
    /// The name is empty, too long or has characters that are not allowed.
    INVALID_NAME = 123 ERROR_INVALID_NAME;
    /// The group has resources.
    DIR_NOT_EMPTY = 145 ERROR_DIR_NOT_EMPTY;
    /// The node has too many requests under way.
    BUSY = 170 ERROR_BUSY;
    /// The resource is in that group.
    ALREADY_EXISTS = 183 ERROR_ALREADY_EXISTS;
    /// The call goes on, and ends later.
    IO_PENDING = 997 ERROR_IO_PENDING;
    /// The disk has no file system that is known.
    UNRECOGNIZED_VOLUME = 1005 ERROR_UNRECOGNIZED_VOLUME;
    /// The dependency would make a resource depend on itself.
    CIRCULAR_DEPENDENCY = 1059 ERROR_CIRCULAR_DEPENDENCY;
    /// The service is not installed on the node.
    SERVICE_DOES_NOT_EXIST = 1060 ERROR_SERVICE_DOES_NOT_EXIST;
    /// The service does not run.
    SERVICE_NOT_ACTIVE = 1062 ERROR_SERVICE_NOT_ACTIVE;
    /// No such property, or none in this generation.
    NOT_FOUND = 1168 ERROR_NOT_FOUND;
    /// Wrong name or password.
    LOGON_FAILURE = 1326 ERROR_LOGON_FAILURE;
    /// The computer object is disabled in the directory.
    ACCOUNT_DISABLED = 1331 ERROR_ACCOUNT_DISABLED;
    /// No domain controller answers.
    NO_SUCH_DOMAIN = 1355 ERROR_NO_SUCH_DOMAIN;
    /// The clocks of client and directory differ by more than the domain allows.
    TIME_SKEW = 1398 ERROR_TIME_SKEW;
    /// The node lacks what the resource needs, such as the memory for a virtual machine.
    NO_SYSTEM_RESOURCES = 1450 ERROR_NO_SYSTEM_RESOURCES;
    /// The paging file of the node is too small.
    COMMITMENT_LIMIT = 1455 ERROR_COMMITMENT_LIMIT;
    /// The operation has not ended in time.
    TIMEOUT = 1460 ERROR_TIMEOUT;
    /// The server has ended during the call, and may have done what it was asked.
    CALL_FAILED = 1726 RPC_S_CALL_FAILED;
    /// The server service does not run.
    SERVER_NOT_STARTED = 2114 NERR_ServerNotStarted;
    /// The server has a share of that name already.
    DUPLICATE_SHARE = 2118 NERR_DuplicateShare;
    /// An account of that name exists and is somebody's.
    ACCOUNT_EXISTS = 2224 NERR_UserExists;
    /// The server service has no such name or share.
    SHARE_NOT_FOUND = 2310 NERR_NetNameNotFound;
    /// Another resource depends on it.
    DEPENDENT_RESOURCE_EXISTS = 5001 ERROR_DEPENDENT_RESOURCE_EXISTS;
    /// The resource has no such dependency, or lacks one that its type needs.
    DEPENDENCY_NOT_FOUND = 5002 ERROR_DEPENDENCY_NOT_FOUND;
    /// The resource has that dependency already.
    DEPENDENCY_ALREADY_EXISTS = 5003 ERROR_DEPENDENCY_ALREADY_EXISTS;
    /// The cluster has no such resource.
    RESOURCE_NOT_FOUND = 5007 ERROR_RESOURCE_NOT_FOUND;
    /// The name is taken.
    OBJECT_ALREADY_EXISTS = 5010 ERROR_OBJECT_ALREADY_EXISTS;
    /// Nobody owns the group now.
    GROUP_NOT_AVAILABLE = 5012 ERROR_GROUP_NOT_AVAILABLE;
    /// The cluster has no such role.
    GROUP_NOT_FOUND = 5013 ERROR_GROUP_NOT_FOUND;
    /// The node does not own the resource, or is not one of its possible owners.
    NOT_RESOURCE_OWNER = 5015 ERROR_HOST_NODE_NOT_RESOURCE_OWNER;
    /// The node does not own the role, or is not one of its possible owners.
    NOT_GROUP_OWNER = 5016 ERROR_HOST_NODE_NOT_GROUP_OWNER;
    /// The resource has to be offline for this.
    RESOURCE_ONLINE = 5019 ERROR_RESOURCE_ONLINE;
    /// The state of the role or resource does not allow it, as with a replica that is behind.
    INVALID_STATE = 5023 ERROR_INVALID_STATE;
    /// The resource can be no witness.
    NOT_QUORUM_CLASS = 5025 ERROR_NOT_QUORUM_CLASS;
    /// The cluster itself needs it.
    CORE_RESOURCE = 5026 ERROR_CORE_RESOURCE;
    /// The adapter has no link.
    NETWORK_NOT_AVAILABLE = 5035 ERROR_NETWORK_NOT_AVAILABLE;
    /// A resource has failed, or could not be brought online.
    RESOURCE_FAILED = 5038 ERROR_RESOURCE_FAILED;
    /// The cluster has no such node.
    NODE_NOT_FOUND = 5042 ERROR_CLUSTER_NODE_NOT_FOUND;
    /// The cluster has no such network.
    NETWORK_NOT_FOUND = 5045 ERROR_CLUSTER_NETWORK_NOT_FOUND;
    /// The node has no interface on that network.
    NETINTERFACE_NOT_FOUND = 5047 ERROR_CLUSTER_NETINTERFACE_NOT_FOUND;
    /// Not for the quorum resource, or not for this type.
    INVALID_REQUEST = 5048 ERROR_CLUSTER_INVALID_REQUEST;
    /// The node is not an active member.
    NODE_DOWN = 5050 ERROR_CLUSTER_NODE_DOWN;
    /// Another machine answers for the address.
    ADDRESS_IN_USE = 5057 ERROR_CLUSTER_IPADDR_IN_USE;
    /// The node belongs to the cluster already.
    NODE_ALREADY_MEMBER = 5065 ERROR_CLUSTER_NODE_ALREADY_MEMBER;
    /// The node is paused, and takes no roles.
    NODE_PAUSED = 5070 ERROR_CLUSTER_NODE_PAUSED;
    /// No node that is up may own the resource, as when a drain leaves a role behind.
    NODE_CANNOT_HOST = 5071 ERROR_NODE_CANT_HOST_RESOURCE;
    /// The release of the node does not go with that of the cluster.
    INCOMPATIBLE_VERSIONS = 5075 ERROR_CLUSTER_INCOMPATIBLE_VERSIONS;
    /// No such resource type is registered.
    RESOURCE_TYPE_NOT_FOUND = 5078 ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
    /// The role is on its way to another node.
    GROUP_MOVING = 5908 ERROR_CLUSTER_GROUP_MOVING;
    /// A call into the resource has not returned in time.
    RESOURCE_CALL_TIMED_OUT = 5910 ERROR_RESOURCE_CALL_TIMED_OUT;
    /// The cluster has no quorum, or is regrouping.
    NO_QUORUM = 5925 ERROR_CLUSTER_NO_QUORUM;
    /// The witness cannot be in that role.
    QUORUM_NOT_ALLOWED = 5928 ERROR_QUORUM_NOT_ALLOWED_IN_THIS_GROUP;
    /// A group has one resource of that type at most.
    GROUP_SINGLETON = 5941 ERROR_CLUSTER_GROUP_SINGLETON_RESOURCE;
    /// A resource did not come online, because one that it depends on has failed.
    PROVIDER_FAILED = 5942 ERROR_CLUSTER_RESOURCE_PROVIDER_FAILED;
    /// The group is locked from moving.
    LOCKED = 5960 ERROR_CLUSTER_RESOURCE_LOCKED_STATUS;
    /// The disk is in maintenance mode.
    MAINTENANCE_MODE = 5970 ERROR_CLUSTER_RESOURCE_IS_IN_MAINTENANCE_MODE;
    /// A node runs a release that is too old.
    UPGRADE_INCOMPATIBLE_VERSIONS = 5973 ERROR_CLUSTER_UPGRADE_INCOMPATIBLE_VERSIONS;
    /// The functional level cannot be raised while quorum is forced.
    UPGRADE_FIX_QUORUM = 5974 ERROR_CLUSTER_UPGRADE_FIX_QUORUM_NOT_SUPPORTED;
    /// The resource is not monitored, as when its node is isolated.
    RESOURCE_NOT_MONITORED = 5981 ERROR_CLUSTER_RESOURCE_NOT_MONITORED;
    /// The node is isolated.
    NODE_ISOLATED = 5984 ERROR_CLUSTER_NODE_ISOLATED;
    /// The node is quarantined, because it has left the cluster too often.
    NODE_QUARANTINED = 5985 ERROR_CLUSTER_NODE_QUARANTINED;
    /// A virtual disk of Storage Spaces Direct lacks copies.
    SPACE_DEGRADED = 5987 ERROR_CLUSTER_SPACE_DEGRADED;
    /// The quota of computer objects is used up.
    QUOTA_EXCEEDED = 8557 ERROR_DS_MACHINE_ACCOUNT_QUOTA_EXCEEDED;
    /// A name server knows no updates.
    DNS_NOT_IMPLEMENTED = 9004 DNS_ERROR_RCODE_NOT_IMPLEMENTED;
    /// A name server does not allow it.
    DNS_REFUSED = 9005 DNS_ERROR_RCODE_REFUSED;
    /// There is no zone for the name.
    DNS_NO_RECORDS = 9501 DNS_INFO_NO_RECORDS;
    /// The answer of a name server makes no sense.
    DNS_BAD_PACKET = 9502 DNS_ERROR_BAD_PACKET;
    /// The port is in use, such as the probe port of an address.
    PORT_IN_USE = 10048 WSAEADDRINUSE;
    /// As a COM result: no such object in the directory.
    NO_SUCH_OBJECT = 0x8007_2030 ERROR_DS_NO_SUCH_OBJECT;
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_number_has_the_name_that_the_vendor_lists_it_under() {
        assert_eq!(super::name(5038), Some("ERROR_RESOURCE_FAILED"));
        assert_eq!(super::name(2310), Some("NERR_NetNameNotFound"));
        assert_eq!(super::name(4), None);
    }
}
