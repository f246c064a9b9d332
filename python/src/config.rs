//! The arguments that choose among a few words or flags.

use plasmid::{Mode, Rounds, Status};
use pyo3::exceptions::PyValueError;
use pyo3::prelude::*;

pub(crate) fn mode(name: &str) -> PyResult<Mode> {
    let modes = [Mode::Pull, Mode::PushPull];
    Ok(modes[position("mode", &["pull", "push-pull"], name)?])
}

pub(crate) const fn rounds(one_round: bool) -> Rounds {
    if one_round { Rounds::One } else { Rounds::Many }
}

/// Refuses pushes on a connection with one round, where they would have no effect.
pub(crate) fn check_push(push: bool, rounds: Rounds) -> PyResult<()> {
    if push && rounds == Rounds::One {
        return Err(PyValueError::new_err("push=True needs many rounds: pass one_round=False too"));
    }
    Ok(())
}

/// Parses the argument `status`. `None` selects every status.
pub(crate) fn status(name: Option<&str>) -> PyResult<Option<Status>> {
    let all = [Status::Present, Status::Left, Status::Evicted];
    let names = all.map(Status::name);
    name.map(|name| Ok(all[position("status", &names, name)?])).transpose()
}

/// Returns the index of `chosen` in `words`, or a `ValueError` that lists the choices.
pub(crate) fn position(option: &str, words: &[&str], chosen: &str) -> PyResult<usize> {
    words.iter().position(|word| *word == chosen).ok_or_else(|| {
        let words: Vec<String> = words.iter().map(|word| format!("'{word}'")).collect();
        PyValueError::new_err(format!("{option} is {}, not '{chosen}'", words.join(" or ")))
    })
}
