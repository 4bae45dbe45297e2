name: Count the failed payments
conditions: ["rule:=payments-fail"]
workflow:
  - id: count
    query:
      vql: service:=payments AND level:error | stats count()
      window: 10m
  - notify:
      to: shop-team
      text: "{{ steps.count.value }} payments have failed in the last ten minutes."
