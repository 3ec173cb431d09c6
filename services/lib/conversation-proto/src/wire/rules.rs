//! Answers, invitations and fired rules.

use frontdesk_conversation::automation::rules::{AnswerInput, RuleActionKind, RuleTrigger};
use frontdesk_conversation::{AcceptedInvitation, FiredRule};
use frontdesk_core::ids::{ClientMsgId, Seq};
use frontdesk_proto::convert::{timestamp_from_proto, timestamp_to_proto};
use frontdesk_proto::v1;
use frontdesk_proto::wire::error::{ConvertError, parse_field};

/// The part of an answer that the visitor chooses.
pub fn answer_input_from_proto(answer: &v1::Answer) -> AnswerInput {
    AnswerInput {
        ask_seq: Seq::new(answer.ask_seq),
        value: answer.value.as_str().into(),
        comment: answer.comment.as_str().into(),
    }
}

/// From the wire. The owner of the conversation checks that the invitation exists.
pub fn accepted_invitation_from_proto(
    accepted: &v1::AcceptedInvitation,
) -> Box<AcceptedInvitation> {
    let rule = accepted.rule.as_str().into();
    let variant = accepted.variant.as_str().into();
    Box::new(AcceptedInvitation { rule, variant })
}

pub(crate) fn fired_rule_to_proto(fired: &FiredRule) -> v1::RuleFired {
    v1::RuleFired {
        rule: fired.rule.to_string(),
        trigger: fired.trigger.as_str().to_owned(),
        actions: fired.actions.iter().map(|action| action.as_str().to_owned()).collect(),
        variant: fired.variant.as_deref().unwrap_or_default().to_owned(),
        client_msg_id: fired.client_msg_id.as_ref().map_or("", ClientMsgId::as_str).to_owned(),
        email_template: fired.email_template.as_deref().unwrap_or_default().to_owned(),
        webhook: fired.webhook.as_deref().unwrap_or_default().to_owned(),
        resolved_at: fired.resolved_at.map(timestamp_to_proto),
    }
}

pub(crate) fn fired_rule_from_proto(fired: v1::RuleFired) -> Result<FiredRule, ConvertError> {
    let trigger = RuleTrigger::ALL.iter().find(|trigger| trigger.as_str() == fired.trigger);
    let client_msg_id = (!fired.client_msg_id.is_empty())
        .then(|| parse_field(&fired.client_msg_id, "rule_fired.client_msg_id"));
    Ok(FiredRule {
        rule: fired.rule.into(),
        trigger: *trigger.ok_or(ConvertError::InvalidField("rule_fired.trigger"))?,
        actions: action_kinds_from_proto(&fired.actions),
        variant: (!fired.variant.is_empty()).then(|| fired.variant.into()),
        client_msg_id: client_msg_id.transpose()?,
        email_template: (!fired.email_template.is_empty()).then(|| fired.email_template.into()),
        webhook: (!fired.webhook.is_empty()).then(|| fired.webhook.into()),
        resolved_at: fired.resolved_at.as_ref().and_then(timestamp_from_proto),
    })
}

/// Leaves out unknown actions, because their effects are events of their own.
pub(crate) fn action_kinds_from_proto(names: &[String]) -> Vec<RuleActionKind> {
    let by_name = |name: &String| RuleActionKind::ALL.iter().find(|a| a.as_str() == name);
    names.iter().filter_map(by_name).copied().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_conversation::automation::rules::GivenAnswer;
    use frontdesk_conversation::{AskedQuestion, OfferedChoice, QuestionPart};
    use frontdesk_core::time::Timestamp;
    use frontdesk_proto::wire::Wire;

    #[test]
    fn questions_and_answers_round_trip() {
        use frontdesk_conversation::automation::rules::QuestionKind::{
            Choice, Code, Email, Phone, Score, Stars, Text,
        };
        for kind in [Choice, Text, Email, Phone, Stars, Score, Code] {
            let ask = QuestionPart::Ask(AskedQuestion {
                question: "topic".parse().unwrap(),
                kind,
                prompt: "What is it about?".into(),
                choices: vec![OfferedChoice { value: "tax".into(), label: "Taxes".into() }],
                before_queue: true,
            });
            let input =
                AnswerInput { ask_seq: Seq::new(4), value: "5".into(), comment: "fast".into() };
            let answer = GivenAnswer { question: "topic".parse().unwrap(), kind, input };
            for part in [Some(ask), Some(QuestionPart::Answer(answer)), None] {
                let part = part.map(Box::new);
                let fields: (Option<Box<v1::Ask>>, _) = part.to_wire();
                assert_eq!(Wire::from_wire(fields), Ok(part));
            }
        }
    }

    #[test]
    fn fired_rules_round_trip() {
        for &trigger in RuleTrigger::ALL {
            let fired = FiredRule {
                rule: "rate us".into(),
                trigger,
                actions: RuleActionKind::ALL.to_vec(),
                variant: (trigger == RuleTrigger::Visit).then(|| "b".into()),
                client_msg_id: (trigger == RuleTrigger::Hand).then(|| "m-1".parse().unwrap()),
                email_template: (trigger == RuleTrigger::Resolved).then(|| "come-back".into()),
                webhook: (trigger == RuleTrigger::Late).then(|| "crm".into()),
                resolved_at: (trigger == RuleTrigger::Resolved)
                    .then_some(Timestamp::from_millis(7)),
            };
            assert_eq!(fired_rule_from_proto(fired_rule_to_proto(&fired)), Ok(fired));
        }
    }
}
