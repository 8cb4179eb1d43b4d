//! Charts with two logarithmic axes.

use std::error::Error;
use std::ops::Range;
use std::path::Path;

use plotters::prelude::*;

const COLOURS: [RGBColor; 5] = [
    RGBColor(31, 119, 180),
    RGBColor(214, 39, 40),
    RGBColor(44, 160, 44),
    RGBColor(148, 103, 189),
    RGBColor(230, 120, 0),
];

pub(crate) struct Chart {
    pub(crate) x: &'static str,
    pub(crate) y: &'static str,
    pub(crate) lines: Vec<Line>,
}

pub(crate) struct Line {
    name: String,
    /// Pairs of size and time.
    points: Vec<(f64, f64)>,
}

impl Line {
    pub(crate) fn new(name: impl Into<String>, points: impl IntoIterator<Item = (usize, f64)>) -> Self {
        Self { name: name.into(), points: points.into_iter().map(|(x, y)| (x as f64, y)).collect() }
    }
}

impl Chart {
    /// Prints the points, and the exponent of the growth from each to the next.
    pub(crate) fn print(&self) {
        println!("{}: {}", self.x, self.y);
        for Line { name, points } in &self.lines {
            let slope = |pair: &[(f64, f64)]| (pair[1].1 / pair[0].1).ln() / (pair[1].0 / pair[0].0).ln();
            let slopes: Vec<_> = points.windows(2).map(slope).collect();
            let points: Vec<_> = points.iter().map(|(x, y)| format!("{x}: {y:.4}")).collect();
            println!("  {name}: {}; slopes {slopes:.2?}", points.join(", "));
        }
    }

    pub(crate) fn draw(&self, file: &Path) -> Result<(), Box<dyn Error>> {
        let (x, y) = (self.range(|point| point.0), self.range(|point| point.1));
        // Whole powers of ten, with room for the legend.
        let y = 10_f64.powf(y.start.log10().floor())..10_f64.powf((2.0 * y.end).log10().ceil());
        let root = SVGBackend::new(file, (720, 480)).into_drawing_area();
        root.fill(&WHITE)?;
        let mut chart = ChartBuilder::on(&root)
            .margin(20)
            .x_label_area_size(42)
            .y_label_area_size(72)
            .build_cartesian_2d((x.start / 1.3..x.end * 1.3).log_scale(), y.log_scale())?;
        // Fewer bits hide the rounding errors of the ticks.
        let label = |value: &f64| format!("{}", *value as f32);
        chart
            .configure_mesh()
            .x_desc(self.x)
            .y_desc(self.y)
            .x_label_formatter(&label)
            .y_label_formatter(&label)
            .label_style(("sans-serif", 16))
            .light_line_style(TRANSPARENT)
            .max_light_lines(0)
            .draw()?;
        for (line, colour) in self.lines.iter().zip(COLOURS.into_iter().cycle()) {
            let style = colour.stroke_width(2);
            chart
                .draw_series(LineSeries::new(line.points.iter().copied(), style).point_size(3))?
                .label(&line.name)
                .legend(move |(x, y)| PathElement::new([(x, y), (x + 16, y)], style));
        }
        chart
            .configure_series_labels()
            .position(SeriesLabelPosition::UpperLeft)
            .label_font(("sans-serif", 16))
            .background_style(WHITE)
            .border_style(BLACK)
            .draw()?;
        Ok(root.present()?)
    }

    fn range(&self, axis: fn(&(f64, f64)) -> f64) -> Range<f64> {
        let values = self.lines.iter().flat_map(|line| &line.points).map(axis);
        values.fold(f64::INFINITY..0.0, |range, value| range.start.min(value)..range.end.max(value))
    }
}
