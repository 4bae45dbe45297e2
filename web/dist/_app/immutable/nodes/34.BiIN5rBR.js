import{Bn as e,C as t,Cn as n,Nn as r,Pn as i,Rn as a,S as o,Sn as s,Tn as c,_n as l,in as u,k as d,nn as f,tn as p,wn as m,z as h}from"../chunks/CBBXNSxO.js";import{t as g}from"../chunks/CEOH5Vea.js";import{t as _}from"../chunks/BHxlHFo7.js";import{n as v,r as y}from"../chunks/pqDzVY5M.js";var b=u(`<p>The strict preset also masks email addresses, phone numbers and national IDs. You can add field names and
            patterns of your own.</p> <!> <p class="note"> </p>`,1),x=u(`<!> <div class="columns"><!> <!></div>`,1);function S(u,S){i(S,!0);let C=String.raw`pipeline:
  - normalise
  - scrub:
      preset: strict
      fields: [badge]
      patterns:
        - name: employee
          regex: 'EMP-\d{6}'`,w=y();o(u,{title:`Scrubbing`,children:(r,i)=>{t(r,{get resource(){return w},children:(t,r=e)=>{var i=x(),o=n(i);g(o,{get status(){return r()}});var u=c(o,2),y=s(u);h(y,{title:`Test box`,children:(e,t)=>{_(e,{get status(){return r()}})},$$slots:{default:!0}});var S=c(y,2);h(S,{title:`Mask more`,children:(e,t)=>{var i=b(),a=c(n(i),2);d(a,{get code(){return C},label:`Example configuration`});var o=c(a,2),s=m(o);l(e=>p(s,`Add this to ${e??``}. It applies to new events only.`),[()=>v(r())]),f(e,i)},$$slots:{default:!0}}),a(u),f(t,i)},$$slots:{default:!0}})},$$slots:{default:!0}}),r()}export{S as component};