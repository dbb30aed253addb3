//! Combines the commands of a lab file with those of an image, by the rules of `docker run`.

use std::time::Duration;

use bollard::models::ImageConfig;
use lab_file::model::{Boot, Healthcheck};

/// Adds the image's ENTRYPOINT, CMD and HEALTHCHECK, as far as the lab file does not replace them.
pub(super) fn complete(boot: &mut Boot, image: &ImageConfig) {
    if boot.entrypoint.is_none() {
        boot.entrypoint.clone_from(&image.entrypoint);
        boot.cmd = boot.cmd.take().or_else(|| image.cmd.clone());
    }
    if let (None, Some(check)) = (&boot.healthcheck, &image.healthcheck)
        && !boot.command().is_empty()
    {
        let times = [check.interval, check.timeout, check.start_period]
            .map(|it| it?.try_into().ok().map(Duration::from_nanos));
        let retries = check.retries.and_then(|it| it.try_into().ok());
        boot.healthcheck = Some(Healthcheck::new(
            check.test.as_deref().unwrap_or_default(),
            times,
            retries,
        ));
    }
}

#[test]
fn an_entry_point_drops_the_images_arguments() {
    let words = |it: Option<&str>| it.map(|it| it.split_whitespace().map(str::to_owned).collect());
    let image = ImageConfig {
        entrypoint: words(Some("E")),
        cmd: words(Some("C")),
        ..ImageConfig::default()
    };
    for (entrypoint, cmd, whole) in [
        (None, None, "E C"),
        (None, Some("c"), "E c"),
        (Some("e"), None, "e"),
        (Some(""), Some("c"), "c"),
        (Some(""), None, ""),
    ] {
        let mut boot = Boot {
            entrypoint: words(entrypoint),
            cmd: words(cmd),
            ..Boot::default()
        };
        complete(&mut boot, &image);
        assert_eq!(boot.command().join(" "), whole);
    }
}
