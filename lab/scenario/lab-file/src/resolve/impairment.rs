//! Resolves packet impairments: delay, loss and other damage.

use crate::model::Impairment;
use crate::rule::Rule;
use crate::syntax::{At, Decoder, Fraction, ImpairmentSpec};

pub(crate) fn impairment(spec: &ImpairmentSpec, decoder: &mut Decoder<'_>) -> Impairment {
    let share = |key: &Option<At<Fraction>>| key.as_ref().map(|at| at.value.0).unwrap_or_default();
    let impairment = Impairment {
        delay: spec.delay.as_ref().map(|at| at.value).unwrap_or_default(),
        jitter: spec.jitter.as_ref().map(|at| at.value).unwrap_or_default(),
        loss: share(&spec.loss),
        bursts: share(&spec.bursts),
        duplicate: share(&spec.duplicate),
        reorder: share(&spec.reorder),
        corrupt: share(&spec.corrupt),
        rate: spec.rate.as_ref().map(|at| at.value.0),
    };
    if impairment == Impairment::default() && !spec.broken {
        decoder.sink.error(
            Rule::BadFault,
            spec.span,
            "this impairment has no effect; set a value such as `delay` or `loss`",
        );
    }
    impairment
}
