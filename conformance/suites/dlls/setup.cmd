@sc create DemoService binpath= "%~dp0service.exe" start= disabled >nul
@exit /b 0
