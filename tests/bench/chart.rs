//! An SVG chart of latency against offered load, with logarithmic axes.
//!
//! An image cannot know the theme of its page. So it has no background, and only colors of medium
//! lightness.

use crate::report::thousands;

pub(crate) const TITLE: &str = "Latency against offered load";

const INK: &str = "#737d88";
const COLORS: [&str; 9] =
    ["#3577e6", "#dd5a1c", "#14996b", "#bf62b8", "#c28500", "#1a9fc9", "#8a6fe8", "#d9467a", INK];

const PANELS: [&str; 2] = ["Time to a lease in ms, p50", "Time to a lease in ms, p99"];
const PANEL_WIDTH: usize = 430;
const LEGEND_TOP: usize = 365;
const LEGEND_ROW: usize = 22;

const X: Axis = Axis { values: [200.0, 40_000.0], pixels: [55.0, 415.0] };
/// The generator waits a second for each of the two replies.
const Y: Axis = Axis { values: [0.1, 2_000.0], pixels: [295.0, 35.0] };

pub(crate) struct Curve {
    pub(crate) title: &'static str,
    pub(crate) is_dashed: bool,
    pub(crate) points: Vec<Point>,
}

pub(crate) struct Point {
    pub(crate) rate: f64,
    /// p50 and p99.
    pub(crate) ms: [f64; 2],
}

struct Axis {
    values: [f64; 2],
    pixels: [f64; 2],
}

impl Axis {
    fn pixel(&self, value: f64) -> f64 {
        let Axis { values: [low, high], pixels: [from, to] } = *self;
        (from + (to - from) * (value.clamp(low, high) / low).log(high / low)).round()
    }
}

pub(crate) fn svg(curves: &[Curve]) -> String {
    let (width, height) = (2 * PANEL_WIDTH, LEGEND_TOP + curves.len().div_ceil(3) * LEGEND_ROW);
    let mut out = format!(
        "<svg xmlns='http://www.w3.org/2000/svg' width='{width}' height='{height}' \
         viewBox='0 0 {width} {height}' role='img' font-family='sans-serif' font-size='14' \
         fill='{INK}'>\n<title>{TITLE}</title>\n"
    );
    for (panel, title) in PANELS.into_iter().enumerate() {
        out += &format!("<g transform='translate({})'>\n{}", panel * PANEL_WIDTH, axes(title));
        for (curve, color) in curves.iter().zip(COLORS) {
            let points = curve.points.iter().map(|it| [X.pixel(it.rate), Y.pixel(it.ms[panel])]);
            out += &line(curve, color, points);
        }
        out += "</g>\n";
    }
    for (at, (curve, color)) in curves.iter().zip(COLORS).enumerate() {
        let [x, y] = [60 + at % 3 * 270, LEGEND_TOP + at / 3 * LEGEND_ROW].map(|it| it as f64);
        out += &line(curve, color, [[x, y], [x + 36.0, y]]);
        out += &text(x + 46.0, y, "start", curve.title);
    }
    out + "</svg>\n"
}

fn axes(title: &str) -> String {
    let ([left, right], [bottom, top]) = (X.pixels, Y.pixels);
    let (middle, mut grid) = (left.midpoint(right), String::new());
    let mut out = text(middle, top - 18.0, "middle", title);
    out += &text(middle, bottom + 38.0, "middle", "New clients offered per second");
    for rate in [300.0, 1_000.0, 3_000.0, 10_000.0, 30_000.0] {
        grid += &format!("M{} {top}V{bottom}", X.pixel(rate));
        out += &text(X.pixel(rate), bottom + 15.0, "middle", &thousands(rate));
    }
    for ms in [0.1, 1.0, 10.0, 100.0, 1_000.0] {
        grid += &format!("M{left} {}H{right}", Y.pixel(ms));
        out += &text(left - 8.0, Y.pixel(ms), "end", &ms.to_string());
    }
    out + &format!("<path d='{grid}' stroke='{INK}' opacity='0.3'/>\n")
}

fn text(x: f64, y: f64, anchor: &str, text: &str) -> String {
    format!("<text x='{x}' y='{y}' dy='5' text-anchor='{anchor}'>{text}</text>\n")
}

fn line(curve: &Curve, color: &str, points: impl IntoIterator<Item = [f64; 2]>) -> String {
    let (mut corners, mut dots) = (String::new(), String::new());
    for [x, y] in points {
        corners += &format!("{x},{y} ");
        dots += &format!("<circle cx='{x}' cy='{y}' r='3' fill='{color}'/>");
    }
    let dashes = if curve.is_dashed { "5 4" } else { "none" };
    format!(
        "<polyline points='{corners}' fill='none' stroke='{color}' stroke-width='2' \
         stroke-dasharray='{dashes}'/>{dots}\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_axis_is_logarithmic_and_keeps_outliers_at_its_ends() {
        let axis = Axis { values: [1.0, 100.0], pixels: [300.0, 100.0] };
        assert_eq!([0.0, 10.0, 1e6].map(|value| axis.pixel(value)), [300.0, 200.0, 100.0]);
    }
}
