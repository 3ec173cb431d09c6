//! Groups questions by the likeness of their letters. It needs no articles.

use super::letters::Vocabulary;

/// The mean cosine between a question and the members of the group that it joins.
const MIN_LIKENESS: f32 = 0.25;

/// The number of each question's group.
pub(crate) fn group_by_likeness(questions: &[String]) -> Vec<u32> {
    let mut vocabulary = Vocabulary::default();
    questions.iter().for_each(|text| vocabulary.add_example(text));
    // For each feature: the group and the weight of each earlier question that has it.
    let mut earlier = vec![Vec::<(usize, f32)>::new(); vocabulary.feature_count()];
    let mut sizes = vec![0.0; questions.len()];
    let join_group = |(place, text): (usize, &String)| {
        let vector = vocabulary.weigh_text(text);
        let mut likeness = vec![0.0_f32; place];
        for &(feature, weight) in &vector {
            for &(group, other) in &earlier[feature as usize] {
                likeness[group] += weight * other / sizes[group];
            }
        }
        let best = (0..place).max_by(|a, b| likeness[*a].total_cmp(&likeness[*b]));
        let group = best.filter(|best| likeness[*best] >= MIN_LIKENESS).unwrap_or(place);
        sizes[group] += 1.0_f32;
        for (feature, weight) in vector {
            earlier[feature as usize].push((group, weight));
        }
        group as u32
    };
    questions.iter().enumerate().map(join_group).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn like_wording_shares_a_group() {
        let texts =
            ["Do you sell gift cards?", "如何申请退款", "gift card please", "申请退款", "?"];
        assert_eq!(super::group_by_likeness(&texts.map(String::from)), [0, 1, 0, 1, 4]);
    }
}
