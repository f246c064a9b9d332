//! Measures chitchat. The process answers the same requests as `bench ours`.

use std::error::Error;

mod chitchat;
#[path = "../../../src/clock.rs"]
mod clock;
#[path = "../../../src/input.rs"]
mod input;
#[path = "../../../src/requests.rs"]
mod requests;
#[path = "../../../src/resident.rs"]
mod resident;

fn main() -> Result<(), Box<dyn Error>> {
    requests::answer(chitchat::measure)
}
