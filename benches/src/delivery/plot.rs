//! A small SVG plot of the median and the 99th percentile over the rate, with logarithmic axes.
//!
//! It has no background, and its colours are legible on both light and dark pages.

use super::contest::Outcome;
use super::setup::Setup;

const GREY: &str = "#7d8590";
/// The colour and the dashes of each line. The dashes tell the lines apart without colours.
const STYLES: [(&str, &str); 5] = [
    ("#2f81f7", "none"),
    ("#a371f7", "none"),
    ("#e5534b", "7 4"),
    ("#2da44e", "10 3 2 3"),
    ("#bf8700", "2 3"),
];
/// The size of the area within the axes, and its distance from the top.
const WIDTH: f64 = 280.0;
const HEIGHT: f64 = 200.0;
const TOP: f64 = 30.0;

/// The outcomes at each rate, from the lowest rate to the highest.
type Sweep = [(f64, Vec<Outcome>)];

/// Returns the plot, with a line for each of `setups`.
pub(super) fn svg(setups: &[Setup], sweep: &Sweep) -> String {
    let figures = |setup| ["median", "p99"].map(|figure| points(sweep, setup, figure)).concat();
    let powers = || setups.iter().flat_map(figures).map(|(_, time)| time.log10());
    // The axis covers whole powers of ten, and at least 0.1 ms to 1 ms.
    let low = powers().fold(5.0, f64::min).floor() as i32;
    let high = powers().fold(6.0, f64::max).ceil() as i32;
    let mut parts = vec![format!(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 740 310' width='740' height='310' \
         font-family='sans-serif' font-size='13' fill='{GREY}'>"
    )];
    for (left, figure, title) in [(70.0, "median", "Median"), (435.0, "p99", "99th percentile")] {
        let panel = Panel { left, low, high, sweep };
        parts.extend(panel.axes(&format!("{title}, from write to read")));
        for (setup, style) in setups.iter().zip(STYLES) {
            let points = points(sweep, setup, figure).into_iter();
            parts.push(line(points.map(|(rate, time)| (panel.x(rate), panel.y(time))), style));
        }
    }
    let mut left = 40.0;
    for (setup, style) in setups.iter().zip(STYLES) {
        parts.push(line([(left, 295.0), (left + 28.0, 295.0)], style));
        parts.push(text((left + 34.0, 299.0), "start", &setup.label()));
        left += 58.0 + 7.0 * setup.label().len() as f64;
    }
    parts.join("\n") + "\n</svg>\n"
}

/// Returns the rates at which a cluster has a figure, each with that figure.
fn points(sweep: &Sweep, setup: &Setup, figure: &str) -> Vec<(f64, f64)> {
    let point = |(rate, all): &(f64, Vec<Outcome>)| {
        Some((*rate, all.iter().find(|one| one.setup == *setup)?.get(figure)?))
    };
    sweep.iter().filter_map(point).collect()
}

struct Panel<'a> {
    left: f64,
    /// The ends of the time axis, as powers of ten of nanoseconds.
    low: i32,
    high: i32,
    sweep: &'a Sweep,
}

impl Panel<'_> {
    fn x(&self, rate: f64) -> f64 {
        let (first, last) = (self.sweep[0].0, self.sweep[self.sweep.len() - 1].0);
        self.left + WIDTH * (rate / first).log(last / first)
    }

    fn y(&self, time: f64) -> f64 {
        TOP + HEIGHT * (f64::from(self.high) - time.log10()) / f64::from(self.high - self.low)
    }

    fn axes(&self, title: &str) -> Vec<String> {
        let (left, middle, bottom) = (self.left, self.left + WIDTH / 2.0, TOP + HEIGHT);
        let mut parts = vec![
            text((middle, TOP - 13.0), "middle", title),
            text((middle, bottom + 38.0), "middle", "writes a second"),
        ];
        let mut grid = String::new();
        for time in (self.low..=self.high).map(|power| 10_f64.powi(power)) {
            grid += &format!("M{left} {:.0}h{WIDTH}", self.y(time));
            parts.push(text(
                (left - 7.0, self.y(time) + 4.0),
                "end",
                &format!("{} ms", time / 1e6),
            ));
        }
        for (rate, _) in self.sweep {
            grid += &format!("M{:.0} {TOP}v{HEIGHT}", self.x(*rate));
            let label = if *rate < 1e3 { rate.to_string() } else { format!("{}k", rate / 1e3) };
            parts.push(text((self.x(*rate), bottom + 18.0), "middle", &label));
        }
        parts.push(format!("<path d='{grid}' stroke='{GREY}' stroke-opacity='0.3'/>"));
        parts
    }
}

fn line(points: impl IntoIterator<Item = (f64, f64)>, (colour, dashes): (&str, &str)) -> String {
    let points: Vec<_> = points.into_iter().map(|(x, y)| format!("{x:.0},{y:.0}")).collect();
    let style = format!("stroke='{colour}' stroke-width='2' stroke-dasharray='{dashes}'");
    format!("<polyline points='{}' fill='none' {style}/>", points.join(" "))
}

fn text((x, y): (f64, f64), anchor: &str, text: &str) -> String {
    format!("<text x='{x:.0}' y='{y:.0}' text-anchor='{anchor}'>{text}</text>")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::delivery::setup::System;

    #[test]
    fn both_axes_are_logarithmic_and_a_skipped_system_has_no_points() {
        let setups = [Setup::DEFAULT, Setup { system: System::Redis, ..Setup::DEFAULT }];
        let at = |rate, time: f64| {
            let runs = vec![[("median".into(), time), ("p99".into(), 1e7)].into()];
            let ours = Outcome { setup: setups[0], is_skipped: false, runs };
            (rate, vec![ours, Outcome { setup: setups[1], is_skipped: true, runs: vec![] }])
        };
        let svg = svg(&setups, &[at(10.0, 1e5), at(100.0, 1e6), at(1_000.0, 1e7)]);
        for points in ["70,230 210,130 350,30", "435,30 575,30 715,30", ""] {
            assert!(svg.contains(&format!("points='{points}'")), "{points:?} is not in {svg}");
        }
    }
}
