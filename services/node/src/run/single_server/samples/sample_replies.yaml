# The canned replies of the demo shop, and one macro.
rules:
  - name: Greeting
    on: hand
    do:
      - message:
          en: Hello {first_name}, thank you for writing. I am looking into this now.
          de: Hallo {first_name}, danke für Ihre Nachricht. Ich sehe mir das gleich an.
          zh: "{first_name}，您好！感谢您的留言，我这就为您查看。"
  - name: Order number
    on: hand
    do:
      - message:
          en: Could you tell me your order number? It has five digits, and is in your confirmation email.
          de: Wie lautet Ihre Bestellnummer? Sie hat fünf Ziffern und steht in Ihrer Bestätigungs-E-Mail.
          zh: 请问您的订单号是多少？它是五位数字，可以在确认邮件中找到。
  - name: Damaged item
    on: hand
    do:
      - message:
          en: I am sorry that it arrived damaged. Please send me a photo, and we will replace it free of charge.
          de: Es tut mir leid, dass die Ware beschädigt ankam. Schicken Sie mir bitte ein Foto, dann ersetzen wir sie kostenlos.
          zh: 很抱歉商品到货时已损坏。请发一张照片给我，我们会免费为您更换。
  - name: Refund
    on: hand
    do:
      - message:
          en: We refund you within two working days after your return arrives. The money goes back the way you paid.
          de: Wir erstatten den Betrag innerhalb von zwei Werktagen nach Eingang Ihrer Rücksendung, auf demselben Weg, auf dem Sie bezahlt haben.
          zh: 我们会在收到退货后的两个工作日内退款，款项将原路退回。
  - name: Anything else
    on: hand
    do:
      - message:
          en: Is there anything else I can help you with, {first_name}?
          de: Kann ich sonst noch etwas für Sie tun, {first_name}?
          zh: 还有什么可以帮您的吗？
  - name: Pass to Sales
    on: hand
    do:
      - message:
          en: My colleagues in Sales know this best, so I am passing your question on to them.
          de: Damit kennt sich unser Vertrieb am besten aus, deshalb gebe ich Ihre Frage dorthin weiter.
          zh: 销售部的同事最了解这方面的情况，我这就把您的问题转给他们。
      - queue: sales
