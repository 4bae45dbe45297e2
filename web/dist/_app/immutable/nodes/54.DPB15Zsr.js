import{$ as e,Bi as t,Ci as n,Ei as r,Fi as i,Hi as a,Ii as o,Jn as s,Kt as c,Mi as l,Oi as u,Q as d,Qr as f,Qt as p,Rr as m,Ti as h,Zr as g,ai as _,an as v,ar as y,ci as b,ei as x,en as S,in as C,ki as w,li as T,mn as E,ni as D,pi as O,ri as k,rn as A,ui as j,vi as M,wi as N,zi as P}from"../chunks/CFYgX9XH.js";import{t as F}from"../chunks/CwEnNADY.js";import{o as I}from"../chunks/DwpVLcW5.js";import{a as L,r as R}from"../chunks/D5WS49-j.js";import{t as z}from"../chunks/enZ_oYT9.js";import{t as B}from"../chunks/CqVdZ68l.js";var V=_(`<p class="row"><!> <code> </code></p>`),H=_(`<!> <!> <div class="row"><button type="button" class="button">Structured form</button></div> <!>`,1),U=_(`<div class="cards"><!> <!></div> <div class="row"><button type="button" class="button">Try it</button> <span class="muted" role="status"><!></span></div> <!> <!>`,1);function W(a,s){o(s,!0);let p=e(e=>I({limit:25},e)),_=l(()=>[{value:``,label:`A made-up incident`},...(p.data?.incidents??[]).map(e=>({value:e.id,label:`${e.title} ${R(L(e))}`}))]),C=w(``),T=w(``),F=w(!1),B=w(void 0),W=d(async()=>{let e=[...O(T).matchAll(/([^\s=]+)=(\S*)/g)].map(([,e,t])=>[e,t]),t={text:s.text,incident:O(C)||void 0,labels:Object.fromEntries(e)};u(B,{text:s.text,result:await y.post(`/v1/workflows/dry-run`,t)})});E(a,{title:`Dry run`,children:(e,i)=>{var a=U(),o=N(a),d=n(o);S(d,{label:`Incident`,get options(){return O(_)},get value(){return O(C)},set value(e){u(C,e,!0)}});var p=r(d,2);S(p,{label:`Labels, such as host=web-1 severity=high`,mono:!0,get value(){return O(T)},set value(e){u(T,e,!0)}}),t(o);var y=r(o,2),w=n(y),E=r(w,2),I=n(E),L=e=>{var t=b(`Queries run, but nothing is sent or changed.`);k(e,t)},R=e=>{var t=b(`Nothing was sent or changed.`);k(e,t)},G=e=>{var t=b(`The text has changed since this result.`);k(e,t)};x(I,e=>{O(B)?O(B).text===s.text?e(R,1):e(G,-1):e(L)}),t(E),t(y);var K=r(y,2);A(K,{get error(){return W.error}});var q=r(K,2),J=e=>{var i=H(),a=N(i);g(a,17,()=>O(B).result.conditions,f,(e,i)=>{var a=V(),o=n(a);{let e=l(()=>O(i).holds?`good`:`warn`);c(o,{get tone(){return O(e)},children:(e,t)=>{P();var n=b();M(()=>D(n,O(i).holds?`Holds`:`Does not hold`)),k(e,n)},$$slots:{default:!0}})}var s=r(o,2),u=h(s,!0);t(a),M(()=>D(u,O(i).text)),k(e,a)});var o=r(a,2);z(o,{get steps(){return O(B).result.steps},dry:!0});var s=r(o,2),d=h(s),p=r(s,2),_=e=>{v(e,{get code(){return O(B).result.structured},label:`the structured form`})};x(p,e=>{O(F)&&e(_)}),M(()=>m(d,`aria-expanded`,O(F))),j(`click`,d,()=>u(F,!O(F))),k(e,i)};x(q,e=>{O(B)&&e(J)}),j(`click`,w,()=>W.run()),k(e,a)},$$slots:{default:!0}}),i()}T([`click`]);var G={"Watch a metric and escalate":`policy:
  name: Checkout errors
  conditions:
    - {type: metric_threshold, metric: checkout_errors, threshold: 50, window: 5m}
  workflow:
    - notify: slack:#shop
    - escalate_after: 20m -> notify: pagerduty:shop-service
`,"Open and close a ticket":`policy:
  name: Tickets for serious incidents
  conditions:
    - severity:in(high, critical)
  workflow:
    - ticket:
        type: github # or jira, gitlab, http
        project: acme/operations
        token: {secret: github}
    - wait: resolved
    - update_ticket: {comment: The incident is over., state: closed}
`,"Ask, then block an address":`policy:
  name: Password guessing
  conditions:
    - src_ip:*
  workflow:
    - query: src_ip:={{ labels.src_ip }} | stats by (user) count()
    - ask: Block {{ labels.src_ip }} for an hour?
    - action: {verb: block, target: "{{ labels.src_ip }}", for: 1h, level: simulate}
`,"Run on a schedule":`policy:
  name: Errors of the last day
  schedule: 0 8 * * MON-FRI
  timezone: Europe/Berlin
  workflow:
    - query: _time:1d level:error | stats by (service) count()
    - notify: {to: ops, text: "{{ steps.query.text }}"}
`},K=_(`<!> <!>`,1);function q(t,n){o(n,!0);let c=l(()=>s.url.searchParams.get(`id`)??void 0),u=e(e=>y.get(`/v1/workflows`,{signal:e}),{live:[`documents`],everyMs:15e3}),d=l(()=>u.data?.workflows.filter(({id:e,problems:t})=>t.length&&e===(O(c)??e))??[]);p(t,{title:`Workflows`,children:(e,t)=>{var n=K(),i=N(n);g(i,17,()=>O(d),({id:e,name:t,problems:n})=>e,(e,t)=>{let n=()=>O(t).name,r=()=>O(t).problems;C(e,{tone:`warn`,children:(e,t)=>{P();var i=b();M(e=>D(i,`${n()??``}: ${e??``}.`),[()=>r().join(`; `)]),k(e,i)},$$slots:{default:!0}})});var o=r(i,2);F(o,{noun:`workflow`,summary:`Title`,get templates(){return G},intro:e=>{P();var t=b(`A workflow runs once for each incident that meets its conditions, or on a schedule. It can notify, open a ticket,
      call a webhook, search, ask a person and request an action.`);k(e,t)},below:(e,t=a)=>{var n=K(),i=N(n);W(i,{get text(){return t()}});var o=r(i,2);E(o,{title:`Runs`,children:(e,t)=>{B(e,{get workflow(){return O(c)}})},$$slots:{default:!0}}),k(e,n)},$$slots:{intro:!0,below:!0}}),k(e,n)},$$slots:{default:!0}}),i()}export{q as component};