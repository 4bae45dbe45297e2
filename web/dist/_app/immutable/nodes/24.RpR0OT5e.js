import{$t as e,C as t,Cn as n,Fn as r,Ln as i,Mn as a,S as o,Sn as s,bn as c,en as l,hn as u,jn as d,k as f,nn as p,xn as m,z as h}from"../chunks/Cu1QqcKU.js";import{t as g}from"../chunks/B62WKd3e.js";import{t as _}from"../chunks/DDp11yh5.js";import{n as v,r as y}from"../chunks/IIKKyZSm.js";var b=p(`<p>The strict preset also masks email addresses, phone numbers and national IDs. You can add field names and
            patterns of your own.</p> <!> <p class="note"> </p>`,1),x=p(`<!> <div class="columns"><!> <!></div>`,1);function S(p,S){a(S,!0);let C=String.raw`pipeline:
  - normalise
  - scrub:
      preset: strict
      fields: [badge]
      patterns:
        - name: employee
          regex: 'EMP-\d{6}'`,w=y();o(p,{title:`Scrubbing`,children:(a,o)=>{t(a,{get resource(){return w},children:(t,a=i)=>{var o=x(),d=m(o);g(d,{get status(){return a()}});var p=n(d,2),y=c(p);h(y,{title:`Test box`,children:(e,t)=>{_(e,{get status(){return a()}})},$$slots:{default:!0}});var S=n(y,2);h(S,{title:`Mask more`,children:(t,r)=>{var i=b(),o=n(m(i),2);f(o,{get code(){return C},label:`Example configuration`});var c=n(o,2),d=s(c);u(t=>e(d,`Add this to ${t??``}. It applies to new events only.`),[()=>v(a())]),l(t,i)},$$slots:{default:!0}}),r(p),l(t,o)},$$slots:{default:!0}})},$$slots:{default:!0}}),d()}export{S as component};