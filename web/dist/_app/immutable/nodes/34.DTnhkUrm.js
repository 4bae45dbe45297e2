import{Dr as e,Et as t,Gn as n,Hn as r,Tr as i,Un as a,_t as o,br as s,dr as c,dt as l,fr as u,ir as d,lr as f,ur as p,ut as m,xr as h}from"../chunks/DVjdo3E0.js";import{t as g}from"../chunks/hONCZiH2.js";import{t as _}from"../chunks/0kpdBd2v.js";import{n as v,r as y}from"../chunks/l2x4sVyY.js";var b=n(`<p>The strict preset also masks email addresses, phone numbers and national IDs. You can add field names and
            patterns of your own.</p> <!> <p class="note"> </p>`,1),x=n(`<!> <div class="columns"><!> <!></div>`,1);function S(n,S){h(S,!0);let C=String.raw`pipeline:
  - normalise
  - scrub:
      preset: strict
      fields: [badge]
      patterns:
        - name: employee
          regex: 'EMP-\d{6}'`,w=y();m(n,{title:`Scrubbing`,children:(n,s)=>{l(n,{get resource(){return w},children:(n,s=e)=>{var l=x(),m=p(l);g(m,{get status(){return s()}});var h=u(m,2),y=f(h);t(y,{title:`Test box`,children:(e,t)=>{_(e,{get status(){return s()}})},$$slots:{default:!0}});var S=u(y,2);t(S,{title:`Mask more`,children:(e,t)=>{var n=b(),i=u(p(n),2);o(i,{get code(){return C},label:`Example configuration`});var l=u(i,2),f=c(l);d(e=>r(f,`Add this to ${e??``}. It applies to new events only.`),[()=>v(s())]),a(e,n)},$$slots:{default:!0}}),i(h),a(n,l)},$$slots:{default:!0}})},$$slots:{default:!0}}),s()}export{S as component};