# Adds the resources that Windows puts into the core group of a cluster by itself.
$ErrorActionPreference = 'Stop'
$types = [ordered]@{
    'Storage Qos Resource' = 'Storage QoS Policy Manager'
    'Virtual Machine Cluster WMI' = 'Virtual Machine Cluster WMI'
}
foreach ($name in $types.Keys) {
    $null = Add-ClusterResourceType $types[$name] clusres.dll
    $null = Add-ClusterResource $name -Group 'Cluster Group' -ResourceType $types[$name] | Start-ClusterResource
}
