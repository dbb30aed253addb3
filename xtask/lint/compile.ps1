# Compiles the C# files that are its arguments, an assembly for each folder, with warnings as errors.
$ErrorActionPreference = 'Stop'
foreach ($folder in Get-Item -LiteralPath $args | Group-Object DirectoryName) {
    $assembly = Join-Path ([IO.Path]::GetTempPath()) "$([guid]::NewGuid()).dll"
    try {
        $options = '-warn:9999', '-warnaserror'
        Add-Type -Path $folder.Group.FullName -OutputAssembly $assembly -CompilerOptions $options
    }
    finally { [IO.File]::Delete($assembly) }
}
