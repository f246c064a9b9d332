//! Tests of secrets, as people copy and store them.

use alloc::format;
use alloc::string::ToString;
use alloc::vec::Vec;

use crate::seal::Secret;
use crate::seal::text::decode;

/// The bytes 224 to 255.
const HEX: &str = "e0e1e2e3e4e5e6e7e8e9eaebecedeeeff0f1f2f3f4f5f6f7f8f9fafbfcfdfeff";
const BASE64: &str = "4OHi4+Tl5ufo6err7O3u7/Dx8vP09fb3+Pn6+/z9/v8=";

#[test]
fn every_form_gives_the_same_key() {
    let raw: Vec<u8> = (224..=255).collect();
    let mut forms = Vec::from([raw.clone()]);
    let for_urls = BASE64.replace('+', "-").replace('/', "_");
    let mixed = BASE64.replace('/', "_");
    for text in [HEX, &HEX.to_uppercase(), BASE64, &for_urls, &for_urls[..43], &mixed] {
        let marked = format!("\u{feff}{text}\r\n");
        forms.push(marked.encode_utf16().flat_map(u16::to_le_bytes).collect());
        forms.push(marked.encode_utf16().flat_map(u16::to_be_bytes).collect());
        let texts = [text.to_string(), marked, format!("\"{text}\"\n"), format!(" '{text}'")];
        forms.extend(texts.map(Vec::from));
    }
    for form in forms {
        assert_eq!(decode(&form).map(|key| key.to_vec()), Ok(raw.clone()), "{form:?}");
        assert_eq!(Secret::parse(&form).expect("a secret").warning(), None);
    }
}

#[test]
fn any_other_input_gets_its_cause() {
    for (text, cause) in [
        ("", "is empty"),
        ("\"\"\n", "is empty"),
        ("correct horse battery staple 123", "looks like a password"),
        (&HEX[..32], "half of the digits"),
        (&HEX[1..], "has a length of 63"),
        (&HEX[..43], "is not the base64"),
        (&HEX.replace('7', "g"), "no hexadecimal digit at position 16"),
        (&BASE64.replace("8=", "9="), "is not the base64"),
        (&BASE64.replace('+', " "), "is not the base64"),
        ("correct-horse-battery-staple-and-many-words", "is not the base64"),
    ] {
        let error = Secret::parse(text).expect_err(text).to_string();
        assert!(error.contains(cause), "{text:?}: {error}");
    }
    let unmarked = Vec::from_iter(HEX.encode_utf16().flat_map(u16::to_le_bytes));
    for (bytes, cause) in [(&unmarked[..], "byte order mark"), (&[0xe0; 33], "has a length of 33")]
    {
        let error = Secret::parse(bytes).expect_err(cause).to_string();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn a_password_of_32_bytes_stays_the_key_but_gets_a_warning() {
    for password in [
        "correct horse battery staple 12\n".as_bytes(),
        "correct horse battery staple 1\r\n".as_bytes(),
        "mein geheimes Passwort für Shop".as_bytes(),
        "оченьтайныйключи".as_bytes(),
        b"mein geheimes Passwort f\xfcr Shops",
    ] {
        assert_eq!(decode(password).expect("32 bytes").as_slice(), password);
        assert!(Secret::parse(password).expect("32 bytes").warning().is_some());
    }
    assert_eq!(Secret::parse([7; 32]).expect("32 bytes").warning(), None);
}
