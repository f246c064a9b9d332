//! Plots the median and the 99th percentile over the rate, with logarithmic axes.

use std::path::Path;

use plotters::prelude::*;

use super::Result;
use super::contest::Outcome;
use super::setup::Setup;

const PANELS: [(&str, &str); 2] = [("median", "Median"), ("p99", "99th percentile")];
const COLORS: [RGBColor; 3] = [RGBColor(0, 114, 178), RGBColor(0, 158, 115), RGBColor(213, 94, 0)];
const FONT: (&str, u32) = ("sans-serif", 15);

/// The outcomes at each rate, from the lowest rate to the highest.
type Sweep = [(f64, Vec<Outcome>)];

/// Draws a line for each of `setups`.
pub(super) fn draw(file: &Path, setups: &[Setup], sweep: &Sweep) -> Result<()> {
    let area = SVGBackend::new(file, (1000, 380)).into_drawing_area();
    area.fill(&WHITE)?;
    let rates = sweep[0].0..sweep[sweep.len() - 1].0;
    let slow = setups.iter().flat_map(|setup| points(sweep, setup, "p99"));
    let top = slow.map(|(_, time)| time).fold(1.0, f64::max);
    for (half, (figure, title)) in area.split_evenly((1, 2)).iter().zip(PANELS) {
        let mut chart = ChartBuilder::on(half)
            .caption(format!("{title}, from write to read"), ("sans-serif", 20))
            .margin(14)
            .x_label_area_size(42)
            .y_label_area_size(65)
            .build_cartesian_2d(rates.clone().log_scale(), (0.01..top).log_scale())?;
        chart
            .configure_mesh()
            .max_light_lines(0)
            .label_style(FONT)
            .x_desc("writes a second")
            .x_label_formatter(&|rate| format!("{rate:.0}"))
            .y_label_formatter(&|time| format!("{} ms", *time as f32))
            .draw()?;
        for (setup, color) in setups.iter().zip(COLORS) {
            let stroke = color.stroke_width(2);
            chart
                .draw_series(LineSeries::new(points(sweep, setup, figure), stroke))?
                .label(setup.label())
                .legend(move |(x, y)| PathElement::new([(x, y), (x + 20, y)], stroke));
        }
        let mut legend = chart.configure_series_labels();
        legend.position(SeriesLabelPosition::UpperLeft).label_font(FONT).draw()?;
    }
    Ok(area.present()?)
}

/// Returns the rates at which a cluster has a figure, each with that figure in milliseconds.
fn points(sweep: &Sweep, setup: &Setup, figure: &str) -> Vec<(f64, f64)> {
    let point = |(rate, all): &(f64, Vec<Outcome>)| {
        Some((*rate, all.iter().find(|one| one.setup == *setup)?.get(figure)? / 1e6))
    };
    sweep.iter().filter_map(point).collect()
}
