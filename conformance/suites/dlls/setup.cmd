@sc create DemoService binpath= "%~dp0service.exe" start= auto >nul
@exit /b 0
