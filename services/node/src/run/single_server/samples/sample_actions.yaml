# The actions of the demo shop.
actions:
  - name: list-orders
    description: Lists the customer's orders, the newest first, with state, items and tracking code.
    examples:
      - Where is my order?
      - Where is my parcel?
      - Has my order shipped yet?
      - What is the status of my order?
      - Track my package
      - I need the tracking number
      - When will my order arrive?
      - Any update on my order?
      - Is it on its way?
      - Has it been dispatched?
      - Can you check on my order?
      - Show my orders
      - I am still waiting for my delivery
      - Did you send it out yet?
      - Where is it now?
      - Nothing has turned up so far
      - Will my order get here in time?
      - What is happening with my recent purchases?
      - What is the ETA?
      - Any news on my stuff?
      - Is my order still being processed?
      - Why the delay, what is holding it up?
      - Has it left the warehouse?
      - Wo ist meine Bestellung?
      - Wurde mein Paket schon verschickt?
      - Ich brauche die Sendungsnummer
      - 我的订单到哪了？
      - 发货了吗？
      - 什么时候发货？
      - 查询物流
      - 帮我查一下物流
      - 快递单号是多少？
      - 我的包裹在哪里？
      - 订单现在什么状态？
      - 我买的东西什么时候到？
      - 怎么还没收到货？
      - 看看我的订单进度
      - 寄出来了没有？
      - 到哪儿了？
      - 大概几号能送到？
      - 今天能到吗？
      - 我有哪些订单还没发货？
      - 包裹是什么情况？
      - 催一下发货
      - 物流信息一直没动静
      - 东西在路上了吗？
    webhook: demo-orders
    kind: read
    items: { list: orders, id: number, label: "{number} ({items})" }
    answer:
      en: "Order {number} ({items}): {state}."
      de: "Bestellung {number} ({items}): {state}."
      zh: "您的订单 {number}（{items}）的物流状态：{state}。"
  - name: cancel-order
    description: Cancels an order that has not been shipped.
    examples:
      - Cancel my order
      - Please cancel it
      - I picked the wrong product, cancel it
      - I would like to cancel the order I just placed
      - Can you cancel my purchase?
      - How do I cancel?
      - I ordered by mistake
      - I accidentally ordered twice
      - I changed my mind about my order
      - Please stop my order
      - Call off the order
      - Scrap that order
      - Void the order
      - Get rid of the duplicate order
      - I need to back out of this purchase
      - Cancel it and give me my money back
      - Is it too late to cancel?
      - I found it cheaper elsewhere, so drop the order
      - I dont want it
      - I won't be needing it
      - Don't send them
      - I want to withdraw my order
      - I don't want this order any more
      - I don't need it anymore
      - I no longer need the order
      - I no longer want what I ordered
      - Don't send it, don't ship it
      - Bitte stornieren Sie meine Bestellung
      - Ich habe versehentlich bestellt
      - Ich will die Bestellung nicht mehr
      - 我想取消订单
      - 帮我把这单取消掉
      - 这个订单不想要了
      - 那单不要了
      - 不买了，不用发货了，别发了
      - 不需要了
      - 我下错单了
      - 买错了，帮我撤销
      - 不小心重复下单了
      - 我要退单
      - 这单帮我退了吧
      - 能取消吗？
      - 把订单退掉
      - 帮我取消
      - 撤销刚下的订单
      - 订单作废
      - 这单算了，撤了吧
      - 后悔了，不想买了
      - 不用寄了，申请退款
      - 想取消重新拍
      - 多拍了一单，撤掉
      - 用不上了
    webhook: demo-orders
    arguments:
      - name: order
        label: { en: Order, de: Bestellung, zh: 订单 }
        choices: { action: list-orders, only_if: state, is_one_of: [not shipped] }
    confirmation:
      en: Shall I cancel this order? It costs nothing.
      de: Soll ich diese Bestellung stornieren? Das kostet nichts.
      zh: 要取消此订单吗？取消是免费的。
    answer:
      en: Order {number} is cancelled. We will refund {total}.
      de: Die Bestellung {number} ist storniert. Wir erstatten {total}.
      zh: 订单 {number} 已取消。我们将退还 {total}。
  - name: change-address
    description: Changes the delivery address of an order that has not been shipped.
    examples:
      - Change the delivery address
      - Can I update the shipping address of my order?
      - I entered the wrong address
      - Please send my order to a different address
      - Deliver it to my office instead
      - I have moved, and it is going to my old address
      - Ship it to my new place
      - There is a typo in the street or the postcode
      - I forgot the house number
      - The apartment number is missing
      - Fix the zip code on my order
      - I have a new address for this order
      - Ship it to 5 Quay Road, Hull instead
      - It should go to 12 High Street
      - Could it be delivered to my parents' home?
      - Switch the delivery from home to work
      - We are moving, so please reroute the package
      - Change where it is going
      - Can you redirect my parcel somewhere else?
      - Ich möchte die Lieferadresse ändern
      - Ich habe die falsche Adresse angegeben
      - 修改收货地址
      - 改地址
      - 地址写错了
      - 地址填错了
      - 地址不对
      - 帮我把订单换个地址
      - 我搬家了，寄到新地址
      - 能改寄到公司吗？
      - 门牌号写错了
      - 想送到别的地方
      - 更改配送地址
      - 请改送到上海市徐汇区衡山路5号
      - 改寄到我家里
      - 直接寄给我朋友，换个收件地址
      - 选成以前的旧地址了
      - 收货信息填错了
      - 快递换个地方送
      - 麻烦送到我父母那儿
    webhook: demo-orders
    arguments:
      - name: order
        label: { en: Order, de: Bestellung, zh: 订单 }
        choices: { action: list-orders, only_if: state, is_one_of: [not shipped] }
      - name: address
        label: { en: New address, de: Neue Adresse, zh: 新地址 }
        schema: '{"type": "string", "minLength": 5, "maxLength": 200}'
    confirmation:
      en: Shall I send the order to this address?
      de: Soll ich die Bestellung an diese Adresse senden?
      zh: 要把订单寄到这个地址吗？
    answer:
      en: Order {number} now goes to {address}.
      de: Die Bestellung {number} geht jetzt an {address}.
      zh: 订单 {number} 将寄往 {address}。
