// Rules, sets, checkpoints and accounts that a lab has not.
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

[Cmdlet("Add", "ClusterGroupToAffinityRule")]
public class AddClusterGroupToAffinityRuleCommand : Absent
{
    public AddClusterGroupToAffinityRuleCommand() : base(
        Lacks.Affinity,
        "AsJob? CimSession Groups@1 Name@0 PassThru? ThrottleLimit") { }
}

[Cmdlet("Add", "ClusterSharedVolumeToAffinityRule")]
public class AddClusterSharedVolumeToAffinityRuleCommand : Absent
{
    public AddClusterSharedVolumeToAffinityRuleCommand() : base(
        Lacks.Affinity,
        "AsJob? CimSession ClusterSharedVolumes@1 Name@0 PassThru? ThrottleLimit") { }
}

[Cmdlet("Get", "ClusterAffinityRule")]
public class GetClusterAffinityRuleCommand : Absent
{
    public GetClusterAffinityRuleCommand() : base(
        Lacks.Affinity,
        "AsJob? CimSession Name@0 ThrottleLimit") { }
}

[Cmdlet("New", "ClusterAffinityRule")]
public class NewClusterAffinityRuleCommand : Absent
{
    public NewClusterAffinityRuleCommand() : base(
        Lacks.Affinity,
        "AsJob? CimSession Name@0 RuleType ThrottleLimit") { }
}

[Cmdlet("Remove", "ClusterAffinityRule", SupportsShouldProcess = true)]
public class RemoveClusterAffinityRuleCommand : Absent
{
    public RemoveClusterAffinityRuleCommand() : base(
        Lacks.Affinity,
        "AsJob? CimSession Name@0 PassThru? ThrottleLimit") { }
}

[Cmdlet("Remove", "ClusterGroupFromAffinityRule", SupportsShouldProcess = true)]
public class RemoveClusterGroupFromAffinityRuleCommand : Absent
{
    public RemoveClusterGroupFromAffinityRuleCommand() : base(
        Lacks.Affinity,
        "AsJob? CimSession Groups@1 Name@0 PassThru? ThrottleLimit") { }
}

[Cmdlet("Remove", "ClusterSharedVolumeFromAffinityRule", SupportsShouldProcess = true)]
public class RemoveClusterSharedVolumeFromAffinityRuleCommand : Absent
{
    public RemoveClusterSharedVolumeFromAffinityRuleCommand() : base(
        Lacks.Affinity,
        "AsJob? CimSession ClusterSharedVolumes@1 Name@0 PassThru? ThrottleLimit") { }
}

[Cmdlet("Set", "ClusterAffinityRule")]
public class SetClusterAffinityRuleCommand : Absent
{
    public SetClusterAffinityRuleCommand() : base(
        Lacks.Affinity,
        "AsJob? CimSession Enabled Name@0 PassThru? RuleType ThrottleLimit") { }
}

[Cmdlet("Add", "ClusterGroupSetDependency")]
public class AddClusterGroupSetDependencyCommand : Absent
{
    public AddClusterGroupSetDependencyCommand() : base(
        Lacks.GroupSets,
        "AsJob? CimSession Name@0 PassThru? Provider@1 ThrottleLimit") { }
}

[Cmdlet("Add", "ClusterGroupToSet")]
public class AddClusterGroupToSetCommand : Absent
{
    public AddClusterGroupToSetCommand() : base(
        Lacks.GroupSets,
        "AsJob? CimSession Group@1 Name@0 PassThru? ThrottleLimit") { }
}

[Cmdlet("Get", "ClusterGroupSet")]
public class GetClusterGroupSetCommand : Absent
{
    public GetClusterGroupSetCommand() : base(
        Lacks.GroupSets,
        "AsJob? CimSession IsGlobal Name@0 ThrottleLimit") { }
}

[Cmdlet("Get", "ClusterGroupSetDependency")]
public class GetClusterGroupSetDependencyCommand : Absent
{
    public GetClusterGroupSetDependencyCommand() : base(
        Lacks.GroupSets,
        "AsJob? CimSession ContainedGroup DependentGroup Name Provider ThrottleLimit") { }
}

[Cmdlet("New", "ClusterGroupSet")]
public class NewClusterGroupSetCommand : Absent
{
    public NewClusterGroupSetCommand() : base(
        Lacks.GroupSets,
        "AsJob? CimSession Group Name Providers ThrottleLimit") { }
}

[Cmdlet("Remove", "ClusterGroupFromSet", SupportsShouldProcess = true)]
public class RemoveClusterGroupFromSetCommand : Absent
{
    public RemoveClusterGroupFromSetCommand() : base(
        Lacks.GroupSets,
        "AsJob? CimSession Group@1 Name@0 PassThru? ThrottleLimit") { }
}

[Cmdlet("Remove", "ClusterGroupSet", SupportsShouldProcess = true)]
public class RemoveClusterGroupSetCommand : Absent
{
    public RemoveClusterGroupSetCommand() : base(
        Lacks.GroupSets,
        "AsJob? CimSession Name@0 PassThru? ThrottleLimit") { }
}

[Cmdlet("Remove", "ClusterGroupSetDependency", SupportsShouldProcess = true)]
public class RemoveClusterGroupSetDependencyCommand : Absent
{
    public RemoveClusterGroupSetDependencyCommand() : base(
        Lacks.GroupSets,
        "AsJob? CimSession Name@0 PassThru? Provider@1 ThrottleLimit") { }
}

[Cmdlet("Set", "ClusterGroupSet")]
public class SetClusterGroupSetCommand : Absent
{
    public SetClusterGroupSetCommand() : base(
        Lacks.GroupSets,
        "AsJob? CimSession IsGlobal Name@0 PassThru? StartupCount StartupDelay StartupSetting "
          + "ThrottleLimit") { }
}

[Cmdlet("Block", "ClusterAccess", SupportsShouldProcess = true)]
public class BlockClusterAccessCommand : Absent
{
    public BlockClusterAccessCommand() : base(
        Lacks.Access,
        "Cluster User@0") { }
}

[Cmdlet("Grant", "ClusterAccess")]
public class GrantClusterAccessCommand : Absent
{
    public GrantClusterAccessCommand() : base(
        Lacks.Access,
        "Cluster Full? ReadOnly? User@0") { }
}

[Cmdlet("Remove", "ClusterAccess", SupportsShouldProcess = true)]
public class RemoveClusterAccessCommand : Absent
{
    public RemoveClusterAccessCommand() : base(
        Lacks.Access,
        "Cluster User@0") { }
}

[Cmdlet("Add", "ClusterCheckpoint")]
public class AddClusterCheckpointCommand : Absent
{
    public AddClusterCheckpointCommand() : base(
        Lacks.Checkpoints,
        "Cluster CryptoCheckpointKey CryptoCheckpointName CryptoCheckpointType "
          + "RegistryCheckpoint ResourceName@0") { }
}

[Cmdlet("Get", "ClusterCheckpoint")]
public class GetClusterCheckpointCommand : Absent
{
    public GetClusterCheckpointCommand() : base(
        Lacks.Checkpoints,
        "CheckpointName Cluster CryptoCheckpoint? RegistryCheckpoint? ResourceName@0") { }
}

[Cmdlet("Remove", "ClusterCheckpoint", SupportsShouldProcess = true)]
public class RemoveClusterCheckpointCommand : Absent
{
    public RemoveClusterCheckpointCommand() : base(
        Lacks.Checkpoints,
        "CheckpointName Cluster CryptoCheckpoint? Force? RegistryCheckpoint? ResourceName@0") { }
}

[Cmdlet("New", "ClusterNameAccount")]
public class NewClusterNameAccountCommand : Absent
{
    public NewClusterNameAccountCommand() : base(
        Lacks.Accounts,
        "Cluster Credentials Domain Name") { }
}
