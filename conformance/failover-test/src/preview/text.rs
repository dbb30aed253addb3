//! A preview as the text that the user agrees to.

use std::fmt;

use super::Preview;

impl fmt::Display for Preview {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width = self
            .roles
            .keys()
            .map(|it| it.chars().count())
            .max()
            .unwrap_or_default();
        writeln!(
            f,
            "Roles that will be interrupted{}",
            if self.roles.is_empty() { ": none" } else { "" }
        )?;
        for (role, times) in &self.roles {
            let count = times.len();
            let sum = times.iter().sum::<f64>();
            let longest = times.iter().copied().fold(0.0, f64::max);
            let steps = match self.counts.as_ref().map(|it| it.get(role)) {
                Some(Some(count)) => format!("{count} ×, as crm_simulate says below"),
                Some(None) => "possibly".to_owned(),
                None if count == 0 => "possibly; the simulator predicts no outage".to_owned(),
                None => format!(
                    "{count} ×, predicted {sum:.1} s in all, at most {longest:.1} s at once"
                ),
            };
            let back = match self.rollback.get(role) {
                Some(Some(time)) => format!("; once more in the rollback, for about {time:.1} s"),
                Some(None) => "; once more in the rollback".to_owned(),
                None => String::new(),
            };
            writeln!(f, "  {role:<width$}  {steps}{back}")?;
        }
        if !self.roles.is_empty() {
            writeln!(
                f,
                "  if the test ends early, the rollback moves each at most once"
            )?;
        }
        crate::record::section(f, "What Pacemaker will do", &self.transitions)?;
        writeln!(
            f,
            "\nDuration: about {} min, without the rollback\n  real boots, migrations and repairs \
             may take much longer",
            (self.duration_s / 60.0).ceil().max(1.0)
        )?;
        writeln!(
            f,
            "\nLongest outage: {}\n  a longer one fails the test, which then restores the \
             service; --max-outage changes it",
            lab_file::span_text(self.terms.outage_max)
        )?;
        crate::record::section(f, "Thresholds that it uses up", &self.thresholds)?;
        crate::record::section(f, "Warnings", &self.warnings)
    }
}
