//! The transcript commands that build and edit buffers: `hex`, `join`, `cut`, `flip` and
//! `fix_checksum`.

use super::{Interpreter, Outcome, Output, not_understood, number, sized};
use crate::checksum;
use crate::words::hex;

impl Interpreter {
    pub(super) fn edit(&self, words: &[&str]) -> Outcome {
        let mut bytes = match *words {
            ["hex", ref digits @ ..] => return Ok(sized(hex(&digits.concat())?, false)),
            ["join", a, b] => return Ok(sized([self.buffer(a)?, self.buffer(b)?].concat(), false)),
            [_, b, ..] => self.buffer(b)?.to_vec(),
            _ => return Err(not_understood(words)),
        };
        let is_short = || format!("{} is too short", words[1]);
        match *words {
            ["cut", _, len] => {
                let len = number(len)? as usize;
                bytes.get(len..).ok_or_else(is_short)?;
                bytes.truncate(len);
            }
            ["flip", _, offset, mask] => {
                let byte = bytes.get_mut(number(offset)? as usize);
                *byte.ok_or_else(is_short)? ^= hex(mask)?[0];
            }
            ["fix_checksum", _] => checksum::fix_checksum(&mut bytes),
            _ => return Err(not_understood(words)),
        }
        Ok(Output::Bytes(bytes, Vec::new()))
    }
}
