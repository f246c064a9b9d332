//! Draws the paper's figures, with its values as dots.

use std::error::Error;
use std::path::Path;

use plotters::prelude::*;

/// A name, our value in each second, and the (second, value) pairs that were read off the paper.
pub(super) type Line = (String, Vec<f64>, &'static [(f64, f64)]);

const COLORS: [RGBColor; 2] = [RGBColor(0, 114, 178), RGBColor(213, 94, 0)];

/// Draws two panels. Each has a title, the top of its axis, and two lines.
pub(super) fn draw(file: &Path, panels: [(&str, f64, [Line; 2]); 2]) -> Result<(), Box<dyn Error>> {
    let area = SVGBackend::new(file, (1000, 380)).into_drawing_area();
    area.fill(&WHITE)?;
    for (half, (title, top, lines)) in area.split_evenly((1, 2)).iter().zip(panels) {
        let font = ("sans-serif", 15);
        let mut chart = ChartBuilder::on(half)
            .caption(title, ("sans-serif", 20))
            .margin(14)
            .x_label_area_size(42)
            .y_label_area_size(45)
            .build_cartesian_2d(0.0..lines[0].1.len() as f64, 0.0..top)?;
        let number = |value: &f64| format!("{}", *value as f32);
        chart
            .configure_mesh()
            .max_light_lines(0)
            .label_style(font)
            .x_desc("seconds (lines: plasmid, dots: the paper)")
            .x_label_formatter(&number)
            .y_label_formatter(&number)
            .draw()?;
        for ((name, values, marks), color) in lines.into_iter().zip(COLORS) {
            let points = (1..).map(f64::from).zip(values).filter(|(_, value)| *value <= top);
            let stroke = color.stroke_width(2);
            let line = chart.draw_series(LineSeries::new(points, stroke))?.label(name);
            line.legend(move |(x, y)| PathElement::new([(x, y), (x + 20, y)], stroke));
            chart.draw_series(marks.iter().map(|at| Circle::new(*at, 4, color.filled())))?;
        }
        let mut legend = chart.configure_series_labels();
        legend.position(SeriesLabelPosition::UpperRight).background_style(WHITE);
        legend.label_font(font).draw()?;
    }
    Ok(area.present()?)
}
