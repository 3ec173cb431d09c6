# The rules that the workspace's templates add, with shorter texts: see `rule-templates.ts`.
rules:
  - { name: late, "on": late, after: 2m, do: [{ ask: email }, notify] }
  - { name: stars, "on": resolved, when: { served: true }, do: [{ ask: rating }] }
  - { name: score, "on": answered, when: { question: [rating] }, do: [{ ask: nps }] }
  - { name: offers, "on": answered, when: { question: [nps], score: "7.." }, do: [{ ask: offers }] }
  - { name: unanswered, "on": unanswered, after: 3m, do: [{ message: { en: One moment. } }, notify] }
  - { name: bad rating, "on": rated, when: { rating: "..2" }, do: [{ message: { en: We are sorry. } }, { tag: bad }] }
  - name: rate tomorrow
    "on": resolved
    after: 1d
    when: { served: true, rated: false }
    do: [{ ask: rating }, { email: rate-us }]
  - { name: follow up, "on": resolved, after: 10d, when: { served: true }, do: [{ email: follow-up }] }
  - { name: discount, "on": resolved, after: 21d, when: { chats: "2..", agreed: offers }, do: [{ email: discount }] }
  - { name: escalate, "on": due, do: [{ priority: 1h }, notify] }
questions:
  - { name: email, kind: email, text: { en: "Where can we reach you?" } }
  - { name: rating, kind: stars, text: { en: "How did we do?" } }
  - { name: nps, kind: score, text: { en: "Would you recommend us?" } }
  - name: offers
    kind: choice
    text: { en: "May we send you offers?" }
    choices: [{ name: "yes", label: { en: "Yes" } }, { name: "no", label: { en: "No" } }]
emails:
  rate-us: { subject: { en: Your opinion }, text: { en: Please rate us. } }
  follow-up: { subject: { en: Your tea }, text: { en: We hope that all is well. } }
  discount: { subject: { en: A discount }, text: { en: Your next tea costs less. } }
