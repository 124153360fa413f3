//! Keys of 9961a72 that today's files do not have. docs/reference/format-5.md lists them.

use ops_config_file::{ConfigValue, Section};

/// Returns `permitted_options` of `[leasequery]`, or the value of its old key.
pub(crate) fn or_told_options<'a>(
    permitted: Option<ConfigValue<'a>>,
    leasequery: &mut Section<'a>,
) -> Option<ConfigValue<'a>> {
    let told = leasequery.take_unlisted("told_options");
    if let (Some(_), Some(told)) = (&permitted, &told) {
        told.fail("this key was renamed to permitted_options; use only the new name");
    }
    permitted.or(told)
}

/// Accepts `insecure` in `[peer]`. It permitted a member without certificate files. Such a member
/// now gets its certificate from the cluster, and uses TLS like all others.
pub(crate) fn ignore_insecure(peer: &mut Section<'_>) {
    if let Some(insecure) = peer.take_unlisted("insecure") {
        insecure.boolean();
    }
}

/// Returns `auto_partner_down` as a table. Its old form, a duration, let both members of a pair
/// declare partner-down. Only the operator can choose one of them, so that form is refused.
pub(crate) fn partner_down_table(order: ConfigValue<'_>) -> Option<Section<'_>> {
    if !order.is_text() {
        return order.section();
    }
    let after = order.text()?;
    order.fail(format!(
        "must specify which member may automatically declare its partner down; use a value such \
         as {{ member = 1, after = {after:?} }}"
    ));
    None
}

#[cfg(test)]
mod tests {
    use crate::{member, network};

    fn problems(text: &str) -> String {
        network("network.toml", text).expect_err("it is refused").to_string()
    }

    #[test]
    fn told_options_are_permitted_options() {
        let read = |key: &str| {
            let text = format!("[leasequery]\n{key} = [\"routers\", 1]\n");
            network("network.toml", &text).expect("it is valid").leasequery.permitted_options
        };
        assert_eq!(read("told_options"), Some(vec![1, 3]));
        assert_eq!(read("permitted_options"), Some(vec![1, 3]));
        let both = problems("[leasequery]\npermitted_options = [1]\ntold_options = [3]\n");
        assert!(both.contains(":3: leasequery.told_options: this key was renamed to"), "{both}");
    }

    #[test]
    fn old_keys_are_not_suggested() {
        let unknown = problems("[leasequery]\nbold_options = [3]\n");
        assert!(unknown.contains("permitted_options") && !unknown.contains("told"), "{unknown}");
    }

    #[test]
    fn insecure_changes_nothing() {
        let read = |line: &str| {
            let text = format!(
                "[member]\nid = 3\ndata_dir = \"data\"\nrole = \"witness\"\n\
                 [peer]\nlisten = \"192.0.2.3:6747\"\n{line}"
            );
            member("member.toml", &text).map_err(|invalid| invalid.to_string())
        };
        assert_eq!(read("insecure = true"), Ok(read("").expect("it is valid")));
        assert!(read("insecure = 1").is_err_and(|error| error.contains("true or false")));
    }

    #[test]
    fn the_advice_for_the_old_auto_partner_down_is_valid() {
        let refusal = problems("[cluster]\nauto_partner_down = \"7m\"\n");
        let (_, advice) = refusal.split_once("such as ").expect("there is advice");
        let settings = network("network.toml", &format!("[cluster]\nauto_partner_down = {advice}"));
        let order = settings.expect("it is valid").auto_partner_down;
        assert_eq!(order.map(|order| order.seconds), Some(420));
    }
}
