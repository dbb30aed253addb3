function Send-Line([string]$Line) {
    [Console]::Out.WriteLine($Line)
    [Console]::Out.Flush()
}
