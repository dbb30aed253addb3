# Disks, witnesses and fault domains: each cmdlet is one operation that the cluster decides.
. $PSScriptRoot/common.ps1
$ErrorActionPreference = 'Stop'
'Storage'

it 'refuses the disk of a role as witness, and leaves it online' {
    $code = try { Set-ClusterQuorum -DiskWitness disk } catch { $_.Exception.Message }
    $disk = Get-ClusterResource disk
    $code -is [string] -and $disk.State -eq 'Online' -and $disk.OwnerGroup -eq 'fs1'
}
it 'makes a disk of Available Storage the witness under its name, and returns it' {
    $disk = Get-ClusterAvailableDisk | Where-Object Size -eq 512MB | Add-ClusterDisk
    $disk.Name = 'Vote'
    $witness = (Set-ClusterQuorum -DiskWitness Vote).QuorumResource
    $online = soon { (Get-ClusterResource Vote).State -eq 'Online' }
    $null = Set-ClusterQuorum -NoWitness
    $witness.Name -eq 'Vote' -and $witness.Id -eq $disk.Id -and $online -and
    (Get-ClusterResource Vote).OwnerGroup -eq 'Available Storage'
}
it 'shares a disk whose group is not listed, and returns it online' {
    $groups = "$((Get-ClusterGroup).Name)"
    $volume = Add-ClusterSharedVolume Vote
    $hidden = "$((Get-ClusterGroup).Name)" -eq $groups
    $disk = $volume | Remove-ClusterSharedVolume
    $volume.State -eq 'Online' -and $hidden -and $disk.State -eq 'Online' -and
    $disk.OwnerGroup -eq 'Available Storage' -and !(Get-ClusterSharedVolume Vote -ea Ignore)
}
it 'does not share the disk of a role' {
    $why = try { Add-ClusterSharedVolume disk } catch { $_.Exception.Message }
    "$why" -like '*not in Available Storage*' -and (Get-ClusterResource disk).State -eq 'Online'
}
it 'keeps the id of a fault domain that is renamed, and writes it as XML' {
    $site = New-ClusterFaultDomain -Type Site -Name north -Description 'first floor'
    Set-ClusterFaultDomain n3 -Parent north
    $renamed = Set-ClusterFaultDomain north -NewName south -PassThru
    $xml = [xml](Get-ClusterFaultDomainXML)
    Set-ClusterFaultDomain n3 -Parent ''
    Remove-ClusterFaultDomain south
    $renamed.Id -eq $site.Id -and "$($renamed.ChildrenNames)" -eq 'n3' -and
    $xml.Topology.Site.Description -eq 'first floor' -and $xml.Topology.Site.Node.Name -eq 'n3'
}
freeDisks
done
