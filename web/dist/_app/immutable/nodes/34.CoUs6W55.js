import{Fn as e,Ln as t,Pn as n,Xn as r,_r as i,fr as a,ir as o,lt as s,nr as c,nt as l,pr as u,rr as d,rt as f,tr as p,vt as m,yr as h}from"../chunks/B3YNXex8.js";import{t as g}from"../chunks/BSg5LpYg.js";import{t as _}from"../chunks/BnqthaxD.js";import{n as v,r as y}from"../chunks/DmWaA1Yf.js";var b=t(`<p>The strict preset also masks email addresses, phone numbers and national IDs. You can add field names and
            patterns of your own.</p> <!> <p class="note"> </p>`,1),x=t(`<!> <div class="columns"><!> <!></div>`,1);function S(t,S){u(S,!0);let C=String.raw`pipeline:
  - normalise
  - scrub:
      preset: strict
      fields: [badge]
      patterns:
        - name: employee
          regex: 'EMP-\d{6}'`,w=y();l(t,{title:`Scrubbing`,children:(t,a)=>{f(t,{get resource(){return w},children:(t,a=h)=>{var l=x(),u=c(l);g(u,{get status(){return a()}});var f=o(u,2),y=p(f);m(y,{title:`Test box`,children:(e,t)=>{_(e,{get status(){return a()}})},$$slots:{default:!0}});var S=o(y,2);m(S,{title:`Mask more`,children:(t,i)=>{var l=b(),u=o(c(l),2);s(u,{get code(){return C},label:`Example configuration`});var f=o(u,2),p=d(f);r(e=>n(p,`Add this to ${e??``}. It applies to new events only.`),[()=>v(a())]),e(t,l)},$$slots:{default:!0}}),i(f),e(t,l)},$$slots:{default:!0}})},$$slots:{default:!0}}),a()}export{S as component};