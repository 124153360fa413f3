//! `dhcp-option` and `dhcp-boot`, and which of them a client gets.
//!
//! A line with tags counts before one without. Among those with tags, one that does not need the
//! tag of the range counts first. Otherwise the last line counts.

use super::filter_index::FilterIndex;
use super::lines::Line;
use super::matchers::option_field;
use super::tags::{Filter, TagView, Tags, wanted};
use super::values::{self, OptionValue, contains};
use crate::cases::{Oracle, cases};
use crate::options::{OptionData, OptionSetting, Sending, SubOptions, encode_sub_options};
use crate::parameters::Boot;
use crate::report::{FileLine, ImportReport};
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// The number by which dnsmasq sets the field `siaddr`.
pub(super) const NEXT_SERVER: u8 = 255;

/// The options that dnsmasq may send without a line of their own.
pub(super) const IMPLIED: [u8; 6] = [3, 6, 15, 28, 66, 67];

/// The place of a value in its option.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Inside {
    /// It is the whole option.
    Nothing,
    /// A sub-option of option 43, for clients whose option 60 has this text.
    Vendor(String, u8),
    Capsule(u8),
    Enterprise(u32, u8),
}

/// A `dhcp-option`.
pub(super) struct OptionLine {
    pub(super) place: FileLine,
    pub(super) filter: Filter,
    inside: Inside,
    value: OptionValue,
    is_forced: bool,
}

/// All lines with options and boot fields, in their order.
#[derive(Default)]
pub(super) struct OptionLines {
    pub(super) by_code: BTreeMap<u8, Vec<OptionLine>>,
    pub(super) boots: Vec<(FileLine, Filter, Boot)>,
    /// The file and the server's name are never sent as options.
    pub(super) keeps_header: bool,
    indexes: BTreeMap<u8, FilterIndex>,
    boot_index: FilterIndex,
}

/// The facts that depend on the range of a client's address.
pub(super) struct Setting<'t> {
    /// The client's tags without that of the range, and with it.
    pub(super) own_tags: TagView<'t>,
    pub(super) all_tags: TagView<'t>,
    /// The address of the old server.
    pub(super) server: Option<Ipv4Addr>,
    /// The options that are sent if no line has them.
    pub(super) defaults: BTreeMap<u8, Vec<u8>>,
}

impl OptionLine {
    /// True if it makes dnsmasq return option 60 to its client.
    pub(super) fn is_of_vendor(&self) -> bool {
        matches!(self.inside, Inside::Vendor(..))
    }

    /// True if it is a whole option without a value.
    pub(super) fn is_empty(&self) -> bool {
        self.inside == Inside::Nothing && self.value.octets.is_empty()
    }

    /// True if its value has the address of the server.
    pub(super) fn names_server(&self) -> bool {
        self.value.has_addresses && self.value.octets.chunks(4).any(|it| it == [0; 4])
    }

    fn octets(&self, setting: &Setting<'_>) -> Vec<u8> {
        let server = setting.server.filter(|_| self.value.has_addresses).map(|it| it.octets());
        let parts = self.value.octets.chunks(4);
        parts
            .flat_map(|it| server.as_ref().filter(|_| it == [0; 4]).map_or(it, |own| own))
            .copied()
            .collect()
    }
}

impl OptionLines {
    /// Indexes the lines, after the last one was read.
    pub(super) fn finish(&mut self, tags: &Tags) {
        for (code, lines) in &mut self.by_code {
            drop_overridden(lines, |line| (line.inside == Inside::Nothing).then_some(&line.filter));
            self.indexes.insert(*code, tags.index(lines.iter().map(|line| &line.filter)));
        }
        drop_overridden(&mut self.boots, |(_, filter, _)| Some(filter));
        self.boot_index = tags.index(self.boots.iter().map(|(_, filter, _)| filter));
    }

    /// Returns the lines of an option whose tags can match, in their order.
    fn candidates(&self, code: u8, setting: &Setting<'_>) -> Vec<&OptionLine> {
        let Some((lines, index)) = self.by_code.get(&code).zip(self.indexes.get(&code)) else {
            return Vec::new();
        };
        index.select(setting.all_tags.local()).into_iter().map(|at| &lines[at]).collect()
    }

    /// Reads `dhcp-option`, and returns its code.
    ///
    /// # Errors
    /// It has another form.
    pub(super) fn option(&mut self, line: &Line) -> Result<u8, String> {
        let is_code = |text: &str| text.starts_with("option:") || text.parse::<u16>().is_ok();
        let position = line.texts().position(is_code).ok_or("expected an option name or code")?;
        let code = values::option_code(&line.fields[position].text);
        let own = code.ok_or("this option name is not defined in dnsmasq 2.90")?;
        let (mut code, mut inside, mut filter) = (own, Inside::Nothing, Filter::default());
        for text in line.texts().take(position) {
            let wrong = |_| format!("expected a number in `{text}`");
            match text.split_once(':') {
                Some(("vendor", class)) => (code, inside) = (43, Inside::Vendor(class.into(), own)),
                Some(("encap", outer)) => {
                    (code, inside) = (outer.parse().map_err(wrong)?, Inside::Capsule(own));
                }
                Some(("vi-encap", number)) => {
                    (code, inside) = (125, Inside::Enterprise(number.parse().map_err(wrong)?, own));
                }
                _ => filter.0.push(wanted(text).unwrap_or(text).to_owned()),
            }
        }
        if code == 0 {
            return Err("option 0 is padding".to_owned());
        }
        let known = (inside == Inside::Nothing).then_some(code);
        let value = values::encode(known, &line.fields[position + 1..])?;
        let (place, is_forced) = (line.place.clone(), line.name.ends_with("-force"));
        let lines = self.by_code.entry(code).or_default();
        lines.push(OptionLine { place, filter, inside, value, is_forced });
        Ok(code)
    }

    /// Reads `dhcp-boot`.
    ///
    /// # Errors
    /// Its server has no address.
    pub(super) fn boot(
        &mut self,
        line: &Line,
        resolve: impl FnOnce(&str) -> Option<Ipv4Addr>,
    ) -> Result<(), String> {
        let filter = Filter(line.texts().map_while(wanted).map(str::to_owned).collect());
        let mut texts = line.texts().skip(filter.0.len());
        let [file, server_name, server] =
            [(); 3].map(|()| texts.next().filter(|it| !it.is_empty()));
        if texts.any(|text| !text.is_empty()) {
            return Err("expected at most a file, a server name and an address".to_owned());
        }
        let address = |name: &str| {
            let found = name.parse().ok().or_else(|| resolve(name));
            found.ok_or(format!("cannot resolve `{name}`; specify an IP address instead"))
        };
        let next_server = server.map(address).transpose()?.filter(|it| !it.is_unspecified());
        let (file, server_name) = (file.map(str::to_owned), server_name.map(str::to_owned));
        self.boots.push((
            line.place.clone(),
            filter,
            Boot { next_server, server_name, file, ..Boot::default() },
        ));
        Ok(())
    }

    /// Returns the filter of each option and boot file, with its line.
    pub(super) fn filters(&self) -> impl Iterator<Item = (&FileLine, &Filter)> {
        let options = self.by_code.values().flatten().map(|it| (&it.place, &it.filter));
        options.chain(self.boots.iter().map(|(place, filter, _)| (place, filter)))
    }

    /// Returns the options whose values may depend on these tags, and the filters of all their lines.
    pub(super) fn affected_by(&self, tags: &BTreeSet<String>) -> (BTreeSet<u8>, Vec<&Filter>) {
        const BOOT: [u8; 3] = [66, 67, NEXT_SERVER];
        let mentioning = self
            .by_code
            .iter()
            .filter(|(_, lines)| lines.iter().any(|line| line.filter.mentions(tags)));
        let mut codes = BTreeSet::from_iter(mentioning.map(|(code, _)| *code));
        let boots = self.boots.iter().map(|(_, filter, _)| filter);
        let has_boot = boots.clone().any(|filter| filter.mentions(tags))
            || BOOT.iter().any(|code| codes.contains(code));
        codes.extend(BOOT.into_iter().filter(|_| has_boot));
        if codes.contains(&43) || codes.contains(&60) {
            codes.extend([43, 60]);
        }
        let lines = codes.iter().filter_map(|code| self.by_code.get(code)).flatten();
        let filters = lines.map(|line| &line.filter).chain(boots.filter(|_| has_boot)).collect();
        (codes, filters)
    }

    /// Reports the forced lines of options that also have others.
    pub(super) fn report_forcing(&self, report: &mut ImportReport) {
        for (code, lines) in &self.by_code {
            let has_default =
                IMPLIED.contains(code) && lines.iter().all(|it| !it.filter.0.is_empty());
            let is_mixed = has_default || lines.iter().any(|line| !line.is_forced);
            for line in lines.iter().filter(|line| is_mixed && line.is_forced) {
                let advice = "dnsmasq applied `dhcp-option-force` only to some clients. Other \
                    clients may now also receive this option without requesting it. To send the \
                    option only on request, remove its `send` key in network.toml.";
                report.changed(&line.place, &format!("dhcp-option-force={code}"), advice);
            }
        }
    }

    /// Reports the sub-options of options that another line sets as a whole.
    pub(super) fn report_hidden_parts(&self, report: &mut ImportReport) {
        let is_whole = |line: &OptionLine| line.inside == Inside::Nothing;
        for (code, lines) in self.by_code.iter().filter(|(_, lines)| lines.iter().any(is_whole)) {
            for line in lines.iter().filter(|line| !is_whole(line)) {
                let advice = "Another line sets this option as a whole. A client that matches both \
                    lines gets only that value, so add the sub-option to it in network.toml.";
                report.changed(&line.place, &format!("a sub-option of option {code}"), advice);
            }
        }
    }

    /// Returns the line with the whole value of an option.
    fn whole(
        &self,
        code: u8,
        setting: &Setting<'_>,
        oracle: &mut Oracle<'_>,
    ) -> Option<&OptionLine> {
        let lines = self.candidates(code, setting).into_iter().rev();
        let lines = lines.filter(|line| line.inside == Inside::Nothing);
        let mut with_range = None;
        for line in lines.clone().filter(|line| !line.filter.0.is_empty()) {
            let own = setting.own_tags.condition(&line.filter);
            let all = setting.all_tags.condition(&line.filter);
            if own != all && with_range.is_none() && oracle.holds(&all) {
                with_range = Some(line);
            }
            if oracle.holds(&own.and(all)) {
                return Some(line);
            }
        }
        with_range.or(lines.into_iter().find(|line| line.filter.0.is_empty()))
    }

    /// True if a line has this option for every client.
    pub(super) fn has_line_for_all(&self, code: u8, setting: &Setting<'_>) -> bool {
        let found = cases(&|oracle| self.whole(code, setting, oracle).is_some());
        found.is_some_and(|cases| cases.iter().all(|(_, has_line)| *has_line))
    }

    fn boot_line(&self, setting: &Setting<'_>, oracle: &mut Oracle<'_>) -> Option<&Boot> {
        let candidates = self.boot_index.select(setting.all_tags.local()).into_iter();
        let (plain, tagged): (Vec<_>, Vec<_>) = candidates
            .rev()
            .map(|at| &self.boots[at])
            .partition(|(_, filter, _)| filter.0.is_empty());
        let mut lines = tagged.into_iter().chain(plain);
        lines.find(|it| oracle.holds(&setting.all_tags.condition(&it.1))).map(|it| &it.2)
    }

    /// True if a `dhcp-boot` line sets this option for some clients.
    pub(super) fn is_set_by_boot(&self, code: u8) -> bool {
        self.boots.iter().any(|(_, _, boot)| self.boot_option(boot, code).is_some())
    }

    fn boot_option<'b>(&self, boot: &'b Boot, code: u8) -> Option<&'b String> {
        match code {
            66 if !self.keeps_header => boot.server_name.as_ref(),
            67 if !self.keeps_header => boot.file.as_ref(),
            _ => None,
        }
    }

    /// Returns the boot fields of a client. Those that it does not get are empty.
    pub(super) fn boot_fields(&self, setting: &Setting<'_>, oracle: &mut Oracle<'_>) -> Boot {
        let boot = self.boot_line(setting, oracle).cloned().unwrap_or_else(|| {
            let mut octets = |code| {
                let line = self.whole(code, setting, oracle);
                line.filter(|line| !line.is_forced || code == NEXT_SERVER)
                    .map(|it| it.value.octets.clone())
            };
            let text = |octets: Vec<u8>| String::from_utf8_lossy(&octets).into_owned();
            let first = |octets: Vec<u8>| octets.first_chunk::<4>().copied().map(Ipv4Addr::from);
            Boot {
                next_server: octets(NEXT_SERVER).and_then(first),
                server_name: octets(66).map(text),
                file: octets(67).map(text),
                ..Boot::default()
            }
        });
        Boot {
            next_server: boot.next_server.or(setting.server).or(Some(Ipv4Addr::UNSPECIFIED)),
            server_name: Some(boot.server_name.unwrap_or_default()),
            file: Some(boot.file.unwrap_or_default()),
            ..Boot::default()
        }
    }

    /// Returns an option of a client.
    pub(super) fn value(
        &self,
        code: u8,
        setting: &Setting<'_>,
        oracle: &mut Oracle<'_>,
    ) -> Option<OptionSetting> {
        if matches!(code, 66 | 67) && !self.keeps_header {
            let boot = self.boot_line(setting, oracle);
            if let Some(text) = boot.and_then(|boot| self.boot_option(boot, code)) {
                return Some(OptionSetting::usual(text.clone()));
            }
        }
        let sending = |is_forced| if is_forced { Sending::Always } else { Sending::Usual };
        if let Some(line) = self.whole(code, setting, oracle) {
            let (octets, sending) = (line.octets(setting), sending(line.is_forced));
            return (!octets.is_empty())
                .then_some(OptionSetting { data: OptionData::Octets(octets), sending });
        }
        let parts = self.candidates(code, setting).into_iter();
        let (mut space, mut enterprises, mut is_forced) =
            (SubOptions::new(), BTreeMap::new(), false);
        for line in parts.filter(|line| line.inside != Inside::Nothing) {
            if !oracle.holds(&setting.all_tags.condition(&line.filter)) {
                continue;
            }
            let (space, part): (&mut SubOptions, _) = match &line.inside {
                Inside::Vendor(class, part) if self.is_of(class, setting, oracle) => {
                    (&mut space, part)
                }
                Inside::Capsule(part) => (&mut space, part),
                Inside::Enterprise(number, part) => (enterprises.entry(*number).or_default(), part),
                _ => continue,
            };
            space.insert(*part, line.value.octets.clone().into());
            is_forced |= line.is_forced;
        }
        let data = match code {
            _ if !enterprises.is_empty() => OptionData::Enterprises(enterprises),
            _ if space.is_empty() => {
                return setting.defaults.get(&code).cloned().map(OptionSetting::usual);
            }
            43 => OptionData::Vendor(space),
            _ => OptionData::Octets(encode_sub_options(&space)),
        };
        Some(OptionSetting { data, sending: sending(is_forced) })
    }

    /// True if a client gets the options of a vendor. An option 60 in the reply replaces its own.
    fn is_of(&self, class: &str, setting: &Setting<'_>, oracle: &mut Oracle<'_>) -> bool {
        match self.whole(60, setting, oracle) {
            Some(line) => String::from_utf8_lossy(&line.value.octets).contains(class),
            None => oracle.holds(&contains(option_field(60), class.into())),
        }
    }
}

/// Keeps only the last of the lines that have the same tags, because dnsmasq uses no other.
fn drop_overridden<T>(lines: &mut Vec<T>, filter: fn(&T) -> Option<&Filter>) {
    let mut seen = BTreeSet::new();
    lines.reverse();
    lines.retain(|line| filter(line).is_none_or(|filter| seen.insert(filter.0.clone())));
    lines.reverse();
}
