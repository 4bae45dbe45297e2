import{C as e,Cn as t,Ln as n,Mn as r,Nn as i,S as a,Sn as o,en as s,gn as c,k as l,rn as u,tn as d,wn as f,xn as p,z as m,zn as h}from"../chunks/Ck5DsU0z.js";import{t as g}from"../chunks/BwoXwWta.js";import{t as _}from"../chunks/BMfHxfdu.js";import{n as v,r as y}from"../chunks/DquQAohT.js";var b=u(`<p>The strict preset also masks email addresses, phone numbers and national IDs. You can add field names and
            patterns of your own.</p> <!> <p class="note"> </p>`,1),x=u(`<!> <div class="columns"><!> <!></div>`,1);function S(u,S){i(S,!0);let C=String.raw`pipeline:
  - normalise
  - scrub:
      preset: strict
      fields: [badge]
      patterns:
        - name: employee
          regex: 'EMP-\d{6}'`,w=y();a(u,{title:`Scrubbing`,children:(r,i)=>{e(r,{get resource(){return w},children:(e,r=h)=>{var i=x(),a=o(i);g(a,{get status(){return r()}});var u=f(a,2),y=p(u);m(y,{title:`Test box`,children:(e,t)=>{_(e,{get status(){return r()}})},$$slots:{default:!0}});var S=f(y,2);m(S,{title:`Mask more`,children:(e,n)=>{var i=b(),a=f(o(i),2);l(a,{get code(){return C},label:`Example configuration`});var u=f(a,2),p=t(u);c(e=>s(p,`Add this to ${e??``}. It applies to new events only.`),[()=>v(r())]),d(e,i)},$$slots:{default:!0}}),n(u),d(e,i)},$$slots:{default:!0}})},$$slots:{default:!0}}),r()}export{S as component};