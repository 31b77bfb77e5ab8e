/* firn web; Apache-2.0. Contains preact 11.2.0 (MIT), @preact/signals 2.11.4 (MIT), @preact/signals-core 1.14.5 (MIT), htm 3.1.1 (Apache-2.0), lean-qr 2.7.4 (MIT), js-yaml 5.6.1 (MIT), d3-dispatch 3.0.2 (ISC), d3-force 3.0.1 (ISC), d3-quadtree 3.0.2 (ISC), d3-timer 3.0.2 (ISC).
MIT parts: Copyright (c) 2015-present Jason Miller; (c) 2022-present Preact Team; (c) 2021-2025 David Evans; (C) 2011-2015 Vitaly Puzrin. ISC parts: Copyright 2010-2026 Mike Bostock. */
var Q,Hi,Sr,$t,kr,Wo,qi,Go,Gi,Cr,Tr,ff,Bn=Symbol.for("pv"),Vo={},Ko=[],mf=/^m(i|n|o|s|text|space)$/,Pr=Array.isArray,Mr=Ko.slice,Nt=Object.assign;function Ot(e){e&&e.parentNode&&e.remove()}function In(e,t,n){var o,a,r,s={},l=arguments.length;for(r in t)r=="key"?o=t[r]:r=="ref"&&typeof e!="function"?a=t[r]:s[r]=t[r];return l>2&&(s.children=l>3?Mr.call(arguments,2):n),Rn(e,s,o,a,null)}function Rn(e,t,n,o,a){var r={type:e,props:t,key:n,ref:o,__k:null,__:null,__b:0,__e:null,__c:null,constructor:Bn,__v:a||++Hi,__i:-1,__u:0};return!a&&Q.vnode&&Q.vnode(r),r}function Dt(e){return e.children}function At(e,t){this.props=e,this.context=t,this.__g=0}function vt(e,t){if(t==null)return e.__&&vt(e.__,e.__i+1);for(var n;t<e.__k.length;t++)if((n=e.__k[t])&&n.__e)return n.__e;return typeof e.type!="function"||e.props.__P?null:vt(e)}function hf(e){var t,n=e.__v,o=n.__e,a=[],r=[],s=e.__P;s&&((t=Nt({constructor:Bn},n)).__v=n.__v+1,Q.vnode&&Q.vnode(t),Er(s,t,n,e.__n,s.namespaceURI,32&n.__u?[o]:null,a,o||vt(n),32&n.__u,r),t.__v=n.__v,t.__.__k[t.__i]=t,Xi(a,t,r),n.__=n.__e=null,t.__e!=o&&Ui(t))}function Ui(e){if((e=e.__)&&e.__c&&!e.props.__P)return e.__e=null,e.__k.some(function(t){return t&&(e.__e=t.__e)}),Ui(e)}function Ii(e){(8&e.__g||(e.__g|=8,$t.push(e),Wo++))&&kr==Q.debounceRendering||((kr=Q.debounceRendering)||queueMicrotask)(Wi)}function Wi(){try{for(var e,t=1;$t.length;)$t.length>t&&$t.sort(qi),e=$t.shift(),t=$t.length,8&e.__g&&hf(e)}finally{(Wo=$t.length)&&(kr||queueMicrotask)(Wi)}}function Vi(e,t,n,o,a,r,s,l,c,d,u){var m,f,p,v,$,g,w=o.__k||Ko,x=t.length;for(c=gf(n,t,w,c,x),m=0;m<x;m++)(p=n.__k[m])!=null&&(f=~p.__i&&w[p.__i]||Vo,p.__i=m,g=Er(e,p,f,a,r,s,l,c,d,u),v=p.__e,(f.ref!=p.ref||8&f.__u)&&(f.ref&&Or(f.ref,null,p,f),p.ref&&u.push(p.ref,p.__c||v,p)),$=$||v,4&p.__u?(c=Ki(p,c,e,!f.__v),f.__e&&(f.__e=null)):typeof p.type=="function"&&g!==void 0?c=g:v&&(c=v.nextSibling),p.__u&=-21);return n.__e=$,c}function gf(e,t,n,o,a){var r,s,l,c,d,u,m,f,p,v=n.length,$=v,g=0,w=0,x=e.__k=Array(a);for(r=0;r<a;r++)(s=t[r])!=null&&typeof s!="boolean"&&typeof s!="function"?(typeof s!="object"||s.constructor===String?s=x[r]=Rn(null,s):Pr(s)?s=x[r]=Rn(Dt,{children:s}):s.constructor===Bn&&s.__b?s=x[r]=Rn(s.type,s.props,s.key,s.ref,s.__v):x[r]=s,c=r+g,s.__=e,s.__b=e.__b+1,l=null,~(d=s.__i=$f(s,n,c,$))&&($--,(l=n[d])&&(l.__u|=2)),l&&l.__v?(s.__u|=16,d==c-1?g--:d==c+1?g++:d!=c&&(d>c?g--:g++,w=1)):(~d||(a>v?g--:a<v&&g++),typeof s.type!="function"&&(s.__u|=4))):x[r]=null;if(w){for(u=[],m=[],r=0;r<a;r++)if((s=x[r])&&16&s.__u){for(g=0,f=u.length;g<f;)u[p=g+f>>1]<s.__i?g=p+1:f=p;u[g]=s.__i,m[r]=g+1}for(g=u.length;r--;)m[r]&&(m[r]==g?g--:x[r].__u|=4)}if($)for(r=0;r<v;r++)!(l=n[r])||2&l.__u||(l.__e==o&&(o=vt(l)),Nr(l,l));return o}function Ki(e,t,n,o){var a,r,s,l;if(typeof e.type=="function"){if(e.props.__P)return t;if(a=e.__k)for(r=0;r<a.length;r++)a[r]&&(a[r].__=e,t=Ki(a[r],t,n,!1));return t}for(t&&!t.parentNode&&(t=vt(e))&&!t.parentNode&&(t=null),s=e.__e,l=t;l&&l.nodeType==8;)l=l.nextSibling;for(s!=l&&(!o&&n.moveBefore&&s.parentNode?n.moveBefore(s,t):n.insertBefore(s,t||null)),t=s;(t=t&&t.nextSibling)&&t.nodeType==8&&!t.data.startsWith("$s"););return t}function $f(e,t,n,o){var a,r=e.key,s=e.type,l=t[n],c=l&&!(2&l.__u);if(l===null&&r==null||c&&r==l.key&&s==l.type)return n;if(o>(c?1:0)){for(a=n-1;a>=0;a--)if((l=t[a])&&!(2&l.__u)&&r==l.key&&s==l.type)return a;for(a=n+1;a<t.length;a++)if((l=t[a])&&!(2&l.__u)&&r==l.key&&s==l.type)return a}return-1}function ji(e,t,n){n==null&&(n=""),t[0]=="-"?e.setProperty(t,n):e[t]=n}function qo(e,t,n,o,a){var r,s;if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof o=="string"&&(e.style.cssText=o=""),o)for(t in o)n&&t in n||ji(e.style,t);if(n)for(t in n)o&&n[t]==o[t]||ji(e.style,t,n[t])}else if(t[0]=="o"&&t[1]=="n")typeof n!="function"&&(n=null),typeof o!="function"&&(o=null),(e.__e||(e.__e={}))[t]=n,n&&o||(s=Tr[t]||(Tr[t]=vf(t)),(e.__a||(e.__a={}))[t]=Cr,r=t!=(t=t.replace(Gi,"$1")),(t=t.slice(2))[0]<"a"&&(t=t.toLowerCase()),n?e.addEventListener(t,s,r):e.removeEventListener(t,s,r));else{if(a=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&t!="height"&&t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in e)try{return void(e[t]=n??"")}catch{}if(typeof n=="function")return;n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,t=="popover"&&n==1?"":n)}}function vf(e){return function(t){var n=this.__e;if(n){if(n=n[e],t[Go]==null)t[Go]=Cr++;else if(t[Go]<this.__a[e])return;return n(Q.event?Q.event(t):t)}}}function Er(e,t,n,o,a,r,s,l,c,d){var u,m,f,p,v,$,g,w,x,E,T,H,te,de,ne,xe,Y,C,z=t.type;if(t.constructor!==Bn)return null;128&n.__u&&(c=32&n.__u,u=n.__c.__z)&&(t.__u|=c,m=r=[],u.nodeType==8?l=Uo(u,r):r.push(u),l=r[0]||l),(u=Q.__b)&&u(t);e:if(typeof z=="function"){f=s.length;try{if(w=t.props,x=(u=z.prototype)&&u.render,E=(u=z.contextType)&&o[u.__c],T=u?E?E.props.value:u.__:o,(p=n.__c)?(t.__c=p,2&p.__g&&(p.__g|=1)):(x?t.__c=p=new z(w,T):(t.__c=p=new At(w,T),p.constructor=z,p.render=yf),E&&E.sub(p),p.state||(p.state={}),p.__n=o,p.__g|=8,p.__h=[],p.__k=[]),x&&(p.__s||(p.__s=p.state),z.getDerivedStateFromProps&&(p.__s==p.state&&(p.__s=Nt({},p.__s)),Nt(p.__s,z.getDerivedStateFromProps(w,p.__s)))),v=p.props,$=p.state,p.__v=t,n.__c){if(w!==v&&x&&!z.getDerivedStateFromProps&&p.componentWillReceiveProps&&p.componentWillReceiveProps(w,T),t.__v==n.__v&&!(8&p.__g)||!(4&p.__g)&&p.shouldComponentUpdate&&p.shouldComponentUpdate(w,p.__s,T)===!1){t.__v!=n.__v&&(p.props=w,p.state=p.__s,p.__g&=-9),t.__e=n.__e,t.__k=n.__k,t.__k.some(function(G){G&&(G.__=t)}),Ko.push.apply(p.__h,p.__k),p.__k=[],p.__h.length&&s.push(p),l=vt(n);break e}p.componentWillUpdate&&p.componentWillUpdate(w,p.__s,T),x&&p.componentDidUpdate&&p.__h.push(function(){p.componentDidUpdate(v,$,g)})}else x&&!z.getDerivedStateFromProps&&p.componentWillMount&&p.componentWillMount(),x&&p.componentDidMount&&p.__h.push(p.componentDidMount);p.context=T,p.props=w,p.__P=e,p.__g&=-5,H=Q.__r,te=x?25:0;do p.__g&=-9,H&&H(t),u=p.render(p.props,p.state=p.__s,p.context);while(8&p.__g&&++te<25);x&&(Ko.push.apply(p.__h,p.__k),p.__k=[]),p.state=p.__s,p.getChildContext&&(o=Nt({},o,p.getChildContext())),x&&n.__c&&p.getSnapshotBeforeUpdate&&(g=p.getSnapshotBeforeUpdate(v,$)),de=u&&u.type===Dt&&u.key==null?u.props.children:u,w.__P&&(u=l,a=(e=w.__P).namespaceURI,c=r=null,n.props&&n.props.__P!=e&&(n.__k.some(function(G){G&&Nr(G,G)}),n.__k=null),l=n.__k?vt(n,0):null),l=Vi(e,Pr(de)?de:[de],t,n,o,a,r,s,l,c,d),w.__P&&(t.__e=null,l=u),t.__u&=-161,m&&m.some(Ot),p.__h.length&&s.push(p),1&p.__g&&(p.__g&=-4)}catch(G){if(s.length=f,t.__v=null,c||r)if(G&&G.then){if(t.__u|=128|c,r){for(~(Y=r.indexOf(l||void 0))||(Y=r.length);(C=r[Y-1])&&C.nodeType==8;)Y--;for(;Y<r.length;Y++)if(C=r[Y])if(r[Y]=null,ne){if(C==xe)break}else{if(C.nodeType!=8)break;C.data.startsWith("$s")&&(xe=Uo(ne=C))}}if(!ne){for(;l&&l.nodeType==8&&l.nextSibling;)l=l.nextSibling;ne=l}(u=Uo(ne=t.__c.__z||(t.__c.__z=ne)))?(t.__e=ne,l=u):t.__e=l,l=l&&l.nextSibling}else r&&r.some(Ot);else t.__e=n.__e;t.__k||(t.__k=n.__k||[]),G&&G.then||Ji(t),Q.__e(G,t,n)}}else l=t.__e=bf(n.__e,t,n,o,a,r,s,c,d,e);return(u=Q.diffed)&&u(t),l}function Uo(e,t){if(e&&e.nodeType==8&&e.data.startsWith("$s"))for(var n=1;e=e.nextSibling;){if(e.nodeType==8){if(e.data.startsWith("$s"))n++;else if(e.data.startsWith("/$s")&&!--n)return e}t&&t.push(e)}}function Ji(e){e&&(e.__c&&(e.__c.__g|=4),e.__k&&e.__k.some(Ji))}function Xi(e,t,n){for(var o=0;o<n.length;)Or(n[o++],n[o++],n[o++]);Q.__c&&Q.__c(t,e),e.some(function(a){try{e=a.__h,a.__h=[],e.some(function(r){r.call(a)})}catch(r){Q.__e(r,a.__v)}})}function bf(e,t,n,o,a,r,s,l,c,d){var u,m,f,p,v,$,g,w,x=n.props||Vo,E=t.props,T=t.type;if(T=="svg"?a="http://www.w3.org/2000/svg":T=="math"?a="http://www.w3.org/1998/Math/MathML":a||(a="http://www.w3.org/1999/xhtml"),r){for(u=0;u<r.length;u++)if((v=r[u])&&(T?v.localName==T:v.nodeType==3)){e=v,r[u]=null;break}}if(!e){if(w=d.ownerDocument||document,!T)return w.createTextNode(E);e=w.createElementNS(a,T,E.is?E:d),l&&(Q.__m&&Q.__m(t,r),l=!1),r=null}if(T){if(d=T=="template"&&e.content||e,r=T=="textarea"&&E.defaultValue!=null?null:r&&Mr.call(d.childNodes),!l&&r)for(x={},u=0;u<e.attributes.length;u++)x[(v=e.attributes[u]).name]=v.value;for(u in x)v=x[u],u=="dangerouslySetInnerHTML"?f=v:u=="children"||u in E||u=="value"&&"defaultValue"in E||u=="checked"&&"defaultChecked"in E||qo(e,u,null,v,a);for(u in E)v=E[u],u=="children"?p=v:u=="dangerouslySetInnerHTML"?m=v:u=="value"?$=v:u=="checked"?g=v:l&&typeof v!="function"||x[u]===v||qo(e,u,v,x[u],a);m?(l||f&&(m.__html==f.__html||m.__html==e.innerHTML)||(e.innerHTML=m.__html),t.__k=[]):(f&&(e.textContent=""),(T=="foreignObject"||a=="http://www.w3.org/1998/Math/MathML"&&mf.test(T))&&(a="http://www.w3.org/1999/xhtml"),Vi(d,Pr(p)?p:[p],t,n,o,a,r,s,r?r[0]:n.__k&&vt(n,0),l,c),r&&r.some(Ot)),l&&T!="textarea"||(u="value",T=="progress"&&$==null?e.removeAttribute(u):$==null||$===e[u]&&(T!="progress"||$)||qo(e,u,$,x[u],a),u="checked",g!=null&&g!=e[u]&&qo(e,u,g,x[u],a))}else x===E||l&&e.data==E||(e.data=E);return e}function Or(e,t,n,o){try{typeof e=="function"?t?t.__x=e(t)||1:o&&(o=o.__c||o.__e)&&(t=o.__x)&&(o.__x=null,typeof t=="function"?t():e(null)):e.current=t}catch(a){Q.__e(a,n)}}function Nr(e,t,n){var o,a,r,s;if(Q.unmount&&Q.unmount(e),!(o=e.ref)||o.current&&o.current!=e.__e||Or(o,null,t,e),o=e.__c){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(l){Q.__e(l,t)}o.__P=o.__n=null}if(o=e.__k)for(s=0;s<o.length;s++)o[s]&&Nr(o[s],t,typeof e.type!="function"||n&&!e.props.__P);!n&&(o=e.__c)&&(o=o.__z)&&(a=Uo(o,r=[]))&&(o==e.__e&&r.some(Ot),Ot(a),Ot(o)),n||Ot(e.__e),e.__e=e.__c=e.__=null}function yf(e,t,n){return this.constructor(e,n)}function Ar(e,t){var n,o,a,r;Q.__&&Q.__(e,t),t.nodeType==9&&(t=t.documentElement),o=(n=e&&32&e.__u)?null:t.__k,t.__k=Rn(Dt,{children:[e]}),a=[],r=[],Er(t,t.__k,o||Vo,Vo,t.namespaceURI,o?null:t.firstChild?Mr.call(t.childNodes):null,a,o?o.__e:t.firstChild,n,r),Xi(a,t.__k,r),t.__k.props.children=null}Q={__e:function(e,t,n,o){for(var a,r,s;t=t.__;)if((a=t.__c)&&!(1&a.__g)){a.__g|=4;try{if((s=(r=a.constructor)&&r.getDerivedStateFromError)&&a.setState(r.getDerivedStateFromError(e)),a.componentDidCatch&&(a.componentDidCatch(e,o||{}),s=1),s&&8&a.__g)return void(a.__g|=2)}catch(l){e=l}}throw Wo=0,e}},Hi=0,Sr=function(e){return e!=null&&e.constructor===Bn},At.prototype.setState=function(e,t){var n=this.__s;n&&n!=this.state||(n=this.__s=Nt({},this.state)),typeof e=="function"&&(e=e(Nt({},n),this.props)),e&&(Nt(n,e),this.__v&&(t&&this.__k.push(t),Ii(this)))},At.prototype.forceUpdate=function(e){this.__v&&(this.__g|=4,e&&this.__h.push(e),Ii(this))},At.prototype.render=Dt,$t=[],Wo=0,qi=function(e,t){return e.__v.__b-t.__v.__b},Go=Symbol(),Gi=/(PointerCapture)$|Capture$/i,Cr=0,Tr={},ff=0;var Hn,me,Dr,Yi,Lr=Object.is,Jo=0,sl=[],zr=[],pe=Q,Qi=pe.__b,Zi=pe.__r,el=pe.diffed,tl=pe.__c,nl=pe.unmount,ol=pe.__;function Rr(e,t){pe.__h&&pe.__h(me,e,Jo||t),Jo=0;var n=me.__H||(me.__H={__:[],__h:[]});return e>=n.__.length&&n.__.push({}),n.__[e]}function M(e){return Jo=1,wf(ll,e)}function wf(e,t,n){var o=Rr(Hn++,2);if(o.t=e,!o.__c&&(o.__=[n?n(t):ll(void 0,t),function(r){var s=(o.__N||o.__)[0],l=o.t(s,r);Lr(s,l)||(o.__N=[l,o.__[1]],o.__c.setState({}))}],o.__c=me,!me.__f)){me.__f=!0;var a=me.shouldComponentUpdate;me.shouldComponentUpdate=function(r,s,l){var c=this.__H;if(!c)return!0;var d=!1,u=this.props!=r;if(c.__.some(function(f){f.__N&&(d=!0,Lr(f.__[0],f.__N[0])||(u=!0))}),a){var m=a.call(this,r,s,l);return d?m||u:m}return!d||u}}return o.__}function S(e,t){var n=Rr(Hn++,3);!pe.__s&&il(n.__H,t)&&(n.__P=!0,n.__=e,n.u=t,me.__H.__h.push(n))}function Se(e){return Jo=5,Xo(function(){return{current:e}},[])}function Xo(e,t){var n=Rr(Hn++,7);return il(n.__H,t)&&(n.__=e(),n.__H=t),n.__}function xf(){var e;do{for(;e=zr.shift();)try{jn(e)}catch(n){pe.__e(n,{__:(e=e.__P)&&e.__v})}for(;e=sl.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(jn),t.__h.some(Fr),t.__h=[]}catch(n){t.__h=[],pe.__e(n,e.__v)}}}while(zr.length)}pe.__b=function(e){me=null,Qi&&Qi(e)},pe.__=function(e,t){e&&t.__k&&t.__k.__m&&(e.__m=t.__k.__m),ol&&ol(e,t)},pe.__r=function(e){Zi&&Zi(e),Hn=0;var t=(me=e.__c).__H;t&&(Dr==me?me.__h=[]:(t.__h.some(jn),t.__h.some(Fr),Hn=0),t.__h=[],t.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})),Dr=me},pe.diffed=function(e){el&&el(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&rl(sl.push(t)),t.__H.__.some(function(n){n.u&&(n.__H=n.u)})),Dr=me=null},pe.__c=function(e,t){t.some(function(n){try{n.__h.some(jn),n.__h=n.__h.filter(function(o){return!o.__||Fr(o)})}catch(o){n.__h=[function(){throw o}]}}),tl&&tl(e,t)},pe.unmount=function(e){nl&&nl(e);var t,n,o=e.__c;o&&o.__H&&(o.__H.__.some(function(a){try{if(a.__P&&a.__c){if(n===void 0){for(n=e.__;n&&(!n.__c||!n.__c.__P);)n=n.__;n=n&&n.__c}a.__P=n,rl(zr.push(a))}else jn(a)}catch(r){t=r}}),o.__H=void 0,t&&pe.__e(t,o.__v))};var al=typeof requestAnimationFrame=="function";function _f(e){var t,n=function(){clearTimeout(o),al&&cancelAnimationFrame(t),setTimeout(e)},o=setTimeout(n,35);al&&(t=requestAnimationFrame(n))}function rl(e){e!=1&&Yi==pe.requestAnimationFrame||((Yi=pe.requestAnimationFrame)||_f)(xf)}function jn(e){var t=me,n=e.__c;typeof n=="function"&&(e.__c=void 0,n()),me=t}function Fr(e){var t=me;e.__c=e.__(),me=t}function il(e,t){return!e||e.length!=t.length||t.some(function(n,o){return!Lr(n,e[o])})}function ll(e,t){return typeof t=="function"?t(e):t}var kf=Symbol.for("preact-signals");function ea(){if(it>1)it--;else{var e,t=!1;for((function(){var a=Qo;for(Qo=void 0;a!==void 0;){var r=a.S;if(r.v===a.v)for(var s=r.t;s!==void 0;s=s.x)s.i===a.i&&(s.i=r.i);a=a.o}})();Gn!==void 0;){var n=Gn;for(Gn=void 0,Yo++;n!==void 0;){var o=n.u;if(n.u=void 0,n.f&=-3,!(8&n.f)&&ul(n))try{n.c()}catch(a){t||(e=a,t=!0)}n=o}}if(Yo=0,it--,t)throw e}}function Qt(e){if(it>0)return e();Br=++Tf,it++;try{return e()}finally{ea()}}var qn,ie=void 0;function Un(e){var t=ie,n=qn;ie=void 0,qn=void 0;try{return e()}finally{ie=t,qn=n}}var Gn=void 0,it=0,Yo=0,Tf=0,Br=0,Qo=void 0,Zo=0;function cl(e){if(ie!==void 0){var t=e.n;if(t===void 0||t.t!==ie)return t={i:0,S:e,p:ie.s,n:void 0,t:ie,e:void 0,x:void 0,r:t},ie.s!==void 0&&(ie.s.n=t),ie.s=t,e.n=t,32&ie.f&&e.S(t),t;if(t.i===-1)return t.i=0,t.n!==void 0&&(t.n.p=t.p,t.p!==void 0&&(t.p.n=t.n),t.p=ie.s,t.n=void 0,ie.s.n=t,ie.s=t),t}}function he(e,t){this.v=e,this.i=0,this.n=void 0,this.t=void 0,this.l=0,this.W=t?.watched,this.Z=t?.unwatched,this.name=t?.name}he.prototype.brand=kf;he.prototype.h=function(){return!0};he.prototype.S=function(e){var t=this,n=this.t;n!==e&&e.e===void 0&&(e.x=n,this.t=e,n!==void 0?n.e=e:Un(function(){var o;(o=t.W)==null||o.call(t)}))};he.prototype.U=function(e){var t=this;if(this.t!==void 0){var n=e.e,o=e.x;n!==void 0&&(n.x=o,e.e=void 0),o!==void 0&&(o.e=n,e.x=void 0),e===this.t&&(this.t=o,o===void 0&&Un(function(){var a;(a=t.Z)==null||a.call(t)}))}};he.prototype.subscribe=function(e){var t=this;return _e(function(){var n=t.value;Un(function(){return e(n)})},{name:"sub"})};he.prototype.valueOf=function(){return this.value};he.prototype.toString=function(){return this.value+""};he.prototype.toJSON=function(){return this.value};he.prototype.peek=function(){var e=this;return Un(function(){return e.value})};Object.defineProperty(he.prototype,"value",{get:function(){var e=cl(this);return e!==void 0&&(e.i=this.i),this.v},set:function(e){if(e!==this.v){if(Yo>100)throw new Error("Cycle detected");(function(n){it!==0&&Yo===0&&n.l!==Br&&(n.l=Br,Qo={S:n,v:n.v,i:n.i,o:Qo})})(this),this.v=e,this.i++,Zo++,it++;try{for(var t=this.t;t!==void 0;t=t.x)t.t.N()}finally{ea()}}}});function b(e,t){return new he(e,t)}function ul(e){for(var t=e.s;t!==void 0;t=t.n)if(t.S.i!==t.i||!t.S.h()||t.S.i!==t.i)return!0;return!1}function dl(e){for(var t=e.s;t!==void 0;t=t.n){var n=t.S.n;if(n!==void 0&&(t.r=n),t.S.n=t,t.i=-1,t.n===void 0){e.s=t;break}}}function pl(e){for(var t=e.s,n=void 0;t!==void 0;){var o=t.p;t.i===-1?(t.S.U(t),o!==void 0&&(o.n=t.n),t.n!==void 0&&(t.n.p=o)):n=t,t.S.n=t.r,t.r!==void 0&&(t.r=void 0),t=o}e.s=n}function Lt(e,t){he.call(this,void 0,t),this.x=e,this.s=void 0,this.g=Zo-1,this.f=4}Lt.prototype=new he;Lt.prototype.h=function(){if(this.f&=-3,1&this.f)return!1;if((36&this.f)==32||(this.f&=-5,this.g===Zo))return!0;if(this.g=Zo,this.f|=1,this.i>0&&!ul(this))return this.f&=-2,!0;var e=ie;try{dl(this),ie=this;var t=this.x();(16&this.f||this.v!==t||this.i===0)&&(this.v=t,this.f&=-17,this.i++)}catch(n){this.v=n,this.f|=16,this.i++}return ie=e,pl(this),this.f&=-2,!0};Lt.prototype.S=function(e){if(this.t===void 0){this.f|=36;for(var t=this.s;t!==void 0;t=t.n)t.S.S(t)}he.prototype.S.call(this,e)};Lt.prototype.U=function(e){if(this.t!==void 0&&(he.prototype.U.call(this,e),this.t===void 0)){this.f&=-33;for(var t=this.s;t!==void 0;t=t.n)t.S.U(t)}};Lt.prototype.N=function(){if(!(2&this.f)){this.f|=6;for(var e=this.t;e!==void 0;e=e.x)e.t.N()}};Object.defineProperty(Lt.prototype,"value",{get:function(){if(1&this.f)throw new Error("Cycle detected");var e=cl(this);if(this.h(),e!==void 0&&(e.i=this.i),16&this.f)throw this.v;return this.v}});function oe(e,t){return new Lt(e,t)}function fl(e){var t=e.j;if(e.j=void 0,typeof t=="function"){it++;var n=ie;ie=void 0;try{t()}catch(o){throw e.f&=-2,e.f|=8,Ir(e),o}finally{ie=n,ea()}}}function Ir(e){for(var t=e.s;t!==void 0;t=t.n)t.S.U(t);e.x=void 0,e.s=void 0,fl(e)}function Sf(e){if(ie!==this)throw new Error("Out-of-order effect");pl(this),ie=e,this.f&=-2;try{8&this.f&&Ir(this)}finally{ea()}}function Zt(e,t){this.x=e,this.j=void 0,this.s=void 0,this.u=void 0,this.f=32,this.name=t?.name,qn&&qn.push(this)}Zt.prototype.c=function(){var e=this.S();try{if(8&this.f||this.x===void 0)return;var t=this.x();typeof t=="function"&&(this.j=t)}finally{e()}};Zt.prototype.S=function(){if(1&this.f)throw new Error("Cycle detected");this.f|=1,this.f&=-9,fl(this),dl(this),it++;var e=ie;return ie=this,Sf.bind(this,e)};Zt.prototype.N=function(){2&this.f||(this.f|=2,this.u=Gn,Gn=this)};Zt.prototype.d=function(){this.f|=8,1&this.f||Ir(this)};Zt.prototype.dispose=function(){this.d()};function _e(e,t){var n=new Zt(e,t);try{n.c()}catch(a){throw n.d(),a}var o=n.d.bind(n);return o[Symbol.dispose]=o,o}var ml,na,ta,Cf=typeof window<"u"&&!!window.__PREACT_SIGNALS_DEVTOOLS__;var hl=[];_e(function(){ml=this.N})();function en(e,t){Q[e]=t.bind(null,Q[e]||function(){})}function Wn(e){if(ta){var t=ta;ta=void 0,t()}ta=e&&e.S()}function gl(e){var t=this,n=e.data,o=Mf(n);o.name="ReactiveDom",o.value=n;var a=Xo(function(){for(var l=t,c=t.__v;c=c.__;)if(c.__c){c.__c.__$f|=4;break}var d=oe(function(){var p=o.value.value;return p===0?0:p===!0?"":p||""}),u=oe(function(){return!Array.isArray(d.value)&&!Sr(d.value)}),m=_e(function(){if(this.N=$l,u.value){var p=d.value;l.__v&&l.__v.__e&&l.__v.__e.nodeType===3&&(l.__v.__e.data=p)}}),f=t.__$u.d;return t.__$u.d=function(){m(),f.call(this)},[u,d]},[]),r=a[0],s=a[1];return r.value?s.peek():s.value}gl.displayName="ReactiveTextNode";Object.defineProperties(he.prototype,{constructor:{configurable:!0,value:In(Dt,null).constructor},type:{configurable:!0,value:gl},props:{configurable:!0,get:function(){var e=this;return{data:{get value(){return e.value}}}}},__b:{configurable:!0,value:1}});en("__b",function(e,t){if(Wn(),na=void 0,typeof t.type=="string"){var n,o=t.props;for(var a in o)if(a!=="children"){var r=o[a];r instanceof he&&(n||(t.__np=n={}),n[a]=r,o[a]=r.peek())}}e(t)});en("__r",function(e,t){if(e(t),t.type!==Dt){Wn();var n,o=t.__c;o&&(o.__$f&=-2,(n=o.__$u)===void 0&&(o.__$u=n=(function(a,r){var s;return _e(function(){s=this},{name:r}),s.c=a,s})((function(a){return function(){var r;Cf&&((r=this.y)==null||r.call(this)),a.__$f|=1,a.setState({})}})(o),typeof t.type=="function"?t.type.displayName||t.type.name:""))),na=o,Wn(n)}});en("__e",function(e,t,n,o){Wn(),na=void 0,e(t,n,o)});en("diffed",function(e,t){Wn(),na=void 0;var n;if(typeof t.type=="string"&&(n=t.__e)){var o=t.__np,a=t.props,r=n.U;if(r)for(var s in r){var l=r[s];l===void 0||o&&s in o||(l.d(),r[s]=void 0)}if(o){r||(r={},n.U=r);for(var c in o){var d=r[c],u=o[c];d===void 0?(d=Pf(n,c,u,a),r[c]=d):d.o(u,a)}}}e(t)});function Pf(e,t,n,o){var a=t in e&&e.ownerSVGElement===void 0,r=b(n);return{o:function(s,l){r.value=s,o=l},d:_e(function(){this.N=$l;var s=r.value.value;o[t]!==s&&(o[t]=s,a?e[t]=s:s!=null&&(s!==!1||t[4]==="-")?e.setAttribute(t,s):e.removeAttribute(t))})}}en("unmount",function(e,t){if(typeof t.type=="string"){var n=t.__e;if(n){var o=n.U;if(o){n.U=void 0;for(var a in o){var r=o[a];r&&r.d()}}}var s=t.__np;if(s){var l=t.props;for(var c in s)l[c]=s[c]}t.__np=void 0}else{var d=t.__c;if(d){d.__$f|=8;var u=d.__$u;u&&(d.__$u=void 0,u.d())}}e(t)});en("__h",function(e,t,n,o){o<3&&(t.__$f|=2),e(t,n,o)});At.prototype.shouldComponentUpdate=function(e,t){if(this.__R)return!0;var n=this.__$u,o=n&&n.s!==void 0;for(var a in t)return!0;if(this.__f||typeof this.u=="boolean"&&this.u===!0){var r=2&this.__$f;if(!(o||r||4&this.__$f)||1&this.__$f)return!0}else if(!(o||4&this.__$f)||3&this.__$f)return!0;for(var s in e)if(s!=="__source"&&e[s]!==this.props[s])return!0;for(var l in this.props)if(!(l in e))return!0;return!1};function Mf(e,t){return Xo(function(){return b(e,t)},[])}var Ef=function(e){queueMicrotask(function(){queueMicrotask(e)})};function Of(){Qt(function(){for(var e;e=hl.shift();)ml.call(e)})}function $l(){hl.push(this)===1&&(Q.requestAnimationFrame||Ef)(Of)}var bl=function(e,t,n,o){var a;t[0]=0;for(var r=1;r<t.length;r++){var s=t[r++],l=t[r]?(t[0]|=s?1:2,n[t[r++]]):t[++r];s===3?o[0]=l:s===4?o[1]=Object.assign(o[1]||{},l):s===5?(o[1]=o[1]||{})[t[++r]]=l:s===6?o[1][t[++r]]+=l+"":s?(a=e.apply(l,bl(e,l,n,["",null])),o.push(a),l[0]?t[0]|=2:(t[r-2]=0,t[r]=a)):o.push(l)}return o},vl=new Map;function yl(e){var t=vl.get(this);return t||(t=new Map,vl.set(this,t)),(t=bl(this,t.get(e)||(t.set(e,t=(function(n){for(var o,a,r=1,s="",l="",c=[0],d=function(f){r===1&&(f||(s=s.replace(/^\s*\n\s*|\s*\n\s*$/g,"")))?c.push(0,f,s):r===3&&(f||s)?(c.push(3,f,s),r=2):r===2&&s==="..."&&f?c.push(4,f,0):r===2&&s&&!f?c.push(5,0,!0,s):r>=5&&((s||!f&&r===5)&&(c.push(r,0,s,a),r=6),f&&(c.push(r,f,0,a),r=6)),s=""},u=0;u<n.length;u++){u&&(r===1&&d(),d(u));for(var m=0;m<n[u].length;m++)o=n[u][m],r===1?o==="<"?(d(),c=[c],r=3):s+=o:r===4?s==="--"&&o===">"?(r=1,s=""):s=o+s[0]:l?o===l?l="":s+=o:o==='"'||o==="'"?l=o:o===">"?(d(),r=1):r&&(o==="="?(r=5,a=s,s=""):o==="/"&&(r<5||n[u][m+1]===">")?(d(),r===3&&(c=c[0]),r=c,(c=c[0]).push(2,0,r),r=0):o===" "||o==="	"||o===`
`||o==="\r"?(d(),r=2):s+=o),r===3&&s==="!--"&&(r=4,c=c[0])}return d(),c})(e)),t),arguments,[])).length>1?t:t[0]}var i=yl.bind(In);var ke=new URLSearchParams(globalThis.location?.search??"").get("node")??"",oa=ke&&`api/v1/nodes/${encodeURIComponent(ke)}/`,Vn=(e,t)=>`${e?`?node=${encodeURIComponent(e)}`:"./"}${t}`;var wl=["B","KiB","MiB","GiB","TiB","PiB"],Nf=["bit","kbit","Mbit","Gbit","Tbit","Pbit"];function jr(e,t,n){let o=e,a=0;for(;o>=t&&a<n.length-1;)o/=t,a++;let r=a===0||o>=100?0:o>=10?1:2,s=10**r;return`${(Math.floor(o*s)/s).toFixed(r)} ${n[a]}`}var P=e=>e==null?"unknown size":jr(e,1024,wl),W=e=>e==null?"":`${fe(e)} bytes`,De=(e,t)=>(t?jr(e*8,1e3,Nf):jr(e,1024,wl))+"/s";function lt(e,t){return t==null?null:e>=t?100:Math.min(99,Math.floor(e/t*100))}function Te(e){let t=Math.max(0,Math.floor(e));return t<60?`${t} s`:t<3600?`${Math.floor(t/60)} min ${t%60} s`:t<86400?`${Math.floor(t/3600)} h ${Math.floor(t%3600/60)} min`:`${Math.floor(t/86400)} d ${Math.floor(t%86400/3600)} h`}var D=e=>`${e.slice(0,10)}…${e.slice(-6)}`,fe=e=>e.toLocaleString("en-US"),Z=(e,t,n=t+"s")=>`${fe(e)} ${e===1?t:n}`;function Ce(e){return e==null?"–":e<.1?"< 0.1 ms":`${e<10?e.toFixed(1):Math.round(e)} ms`}function bt(e){if(e==null)return"–";let t=e*100;return t===0?"0 %":t<.1?"< 0.1 %":`${t<10?t.toFixed(1):Math.round(t)} %`}var Ue=(e,t)=>e==null?"–":De(e,t);function re(e,t){if(!e)return"never";let n=(t-Date.parse(e))/1e3;return n<1?"just now":`${Te(n)} ago`}var Af=/[\p{Cc}\u00ad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb]|[\u{e0000}-\u{e007f}]/gu,_=e=>String(e??"").replace(Af,t=>`\\u{${t.codePointAt(0)?.toString(16).toUpperCase()}}`);function Kn(e,t,n){if(e==null||t==null)return+(e==null)-+(t==null);let o=e<t?-1:+(e>t);return n?-o:o}var ct=class extends Error{constructor(t,n){super(n.detail||n.title||`HTTP status ${t}`),this.status=t,this.code=n.code||"",this.hint=n.hint||"",this.requestId=n.request_id||"",this.keys=n.keys??[],this.waitS=0}};function O(e){if(e instanceof ct)return e;let{message:t,hint:n}=Object(e);return new ct(0,{detail:t??String(e),hint:n})}function Hr(e,t,n){let o=new ct(0,{detail:t,hint:n});return o.code=e,o}var aa=()=>Hr("unreachable","The node does not answer.","Is firnd still running? This page continues automatically when it is back."),Jn={"X-Firn-Page":"1"},xl=()=>{};function _l(e){xl=e}function kl(e,t){let n=new ct(e,t);return n.code==="token_required"&&xl(),n}async function Tl(e){let t=null;try{t=await e.json()}catch{}let n=kl(e.status,t??{});return n.waitS=Number(e.headers.get("Retry-After")??0),n}async function qr(e,t,n,o,a="default"){let r={Accept:"application/json",...Jn,...o},s={method:e,cache:a,headers:r};n instanceof Blob||n instanceof Uint8Array?(r["Content-Type"]="application/octet-stream",s.body=n):n!==void 0&&(r["Content-Type"]="application/json",s.body=JSON.stringify(n));let l;try{l=await fetch(t,s)}catch{throw aa()}if(!l.ok)throw await Tl(l);return l}async function Sl(e){if(e.status===204)return null;try{return await e.json()}catch{throw new ct(e.status,{detail:"The answer was cut off or is not JSON."})}}var y=async(e,t,n,o)=>Sl(await qr(e,t,n,o));async function Xn(e,t){let n={Accept:"*/*",Range:`bytes=0-${t-1}`},o=await qr("GET",e,void 0,n,"no-store"),a=new Uint8Array(await o.arrayBuffer()),r=/\/(\d+)$/.exec(o.headers.get("Content-Range")??"");return{bytes:a,total:r?Number(r[1]):a.length,version:o.headers.get("ETag")??""}}async function tn(e,t,n,o){let a=await qr(e,t,n,o?{"If-Match":o}:{});return{json:await Sl(a),version:a.headers.get("ETag")??""}}async function Cl(e){let t;try{t=await fetch(e,{headers:Jn})}catch{throw aa()}if(!(t.headers.get("Content-Type")??"").startsWith("text/plain"))throw await Tl(t);return t.text()}async function Pl(e,t,n){try{let o=await fetch(t,{method:e,...n&&e!=="GET"&&{body:n},headers:{...Jn,...n&&{"Content-Type":"application/json"}}}),a=await o.text();try{return{status:o.status,text:JSON.stringify(JSON.parse(a),null,2)}}catch{return{status:o.status,text:a.slice(0,1e5)}}}catch{return{status:0,text:aa().message}}}var Ml=(e,t)=>fetch(e,{headers:Jn,signal:AbortSignal.timeout(t)}).then(n=>n.status<500,()=>!1),Df=e=>e.slice(0,1).arrayBuffer().then(()=>!0,()=>!1),Lf=()=>Hr("unreadable","The browser cannot read it.","Is it a folder, or was it changed or removed since it was chosen?");function Gr(e,t,n){let o=new XMLHttpRequest,a=new Promise((r,s)=>{let l=()=>{try{return JSON.parse(o.responseText)??{}}catch{return{}}};o.upload.onprogress=c=>n(c.loaded),o.onload=()=>{o.status>=200&&o.status<300?r(l()):s(kl(o.status,l()))},o.onerror=async()=>s(await Df(t)?aa():Lf()),o.onabort=()=>s(Hr("cancelled","Stopped."))});o.open("POST",e),o.setRequestHeader("Content-Type","application/octet-stream");for(let[r,s]of Object.entries(Jn))o.setRequestHeader(r,s);return o.send(t),{done:a,abort:()=>o.abort()}}function zf(e){let t="";for(let n of e)t+=String.fromCharCode(n);return btoa(t).replaceAll("+","-").replaceAll("/","_").replace(/=+$/,"")}var Ff=e=>Uint8Array.from(atob(e.replaceAll("-","+").replaceAll("_","/")),t=>t.charCodeAt(0)),Be=({key:e,key_b64:t})=>t??zf(new TextEncoder().encode(e)),Rf=e=>e>=32&&e<127?String.fromCharCode(e):`\\x${e.toString(16).toUpperCase().padStart(2,"0")}`,Ie=({key:e,key_b64:t})=>(t==null?_(e):[...Ff(t)].map(Rf).join(""))||"(the empty key)",nn=(e,t)=>Be(e)===Be(t);function El(e,t){let n=new Map;for(let{key:o}of e){let a=o?.indexOf("/",t.length)??-1;if(o==null||a<0)continue;let r=o.slice(0,a+1);n.set(r,(n.get(r)??0)+1)}return[...n]}var Ol=e=>["",...[...e.matchAll(/\//g)].map(t=>e.slice(0,t.index+1))];function Yn(e){try{return new TextDecoder("utf-8",{fatal:!0,ignoreBOM:!0}).decode(e)}catch{return null}}var on=e=>e.split(/([\n\t])/).map((t,n)=>n%2?t:_(t)).join(""),Bf=/"(?:[^"\\]+|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;function Nl(e){try{if(!/^\s*[{[]/.test(e)||!JSON.parse(e))return null}catch{return null}let t=0,n="",o=()=>`
${"  ".repeat(t)}`;return(e.match(Bf)??[]).map(a=>{let r=n;if(n=a,a==="{"||a==="["){let s=r==="{"||r==="["?o():"";return t++,s+a}return a==="}"||a==="]"?(t--,r==="{"||r==="["?a:o()+a):a===","?`,${o()}`:a===":"?": ":r==="{"||r==="["?o()+a:a}).join("")}var If=e=>e>=32&&e<127?String.fromCharCode(e):".";function Al(e){let t=[];for(let n=0;n<e.length;n+=16){let o=[...e.subarray(n,n+16)],a=o.map(r=>r.toString(16).padStart(2,"0")).join(" ");t.push(`${n.toString(16).padStart(6,"0")}  ${a.padEnd(47)}  ${o.map(If).join("")}`)}return t.join(`
`)}var A=`${oa}api/v1`,ee=encodeURIComponent;function ce(e){let t=Object.entries(e).filter(([,n])=>n).map(([n,o])=>[n,String(o)]);return t.length?"?"+new URLSearchParams(t):""}function jf(e){let t=String(e.prefix??"");return/^[\w./:-]*$/.test(t)?e:{...e,prefix:Be({key:t}),enc:"base64url"}}function Hf(e,t){let{key:n}=e;return n&&/^[\x20-\x7e]+$/.test(n)&&!n.split("/").some(a=>a==="."||a==="..")?n.split("/").map(ee).join("/")+ce(t):Be(e)+ce({enc:"base64url",...t})}var h={session:()=>"api/v1/session",node:()=>`${A}/node`,nodes:()=>"api/v1/nodes",storage:()=>`${A}/storage`,history:e=>`${A}/history${ce({span:e})}`,livez:()=>`${oa}livez`,readyz:()=>`${oa}readyz?verbose`,p2pStart:()=>`${A}/p2p/start`,p2pStop:()=>`${A}/p2p/stop`,peers:(e={})=>`${A}/peers${ce(e)}`,peer:e=>`${A}/peers/${ee(e)}`,peerPing:e=>`${A}/peers/${ee(e)}/ping`,peerBan:e=>`${A}/peers/${ee(e)}/ban`,peerUnban:e=>`${A}/peers/${ee(e)}/unban`,discovery:()=>`${A}/discovery`,topology:()=>`${A}/topology`,events:(e={})=>`${A}/events${ce(e)}`,blobs:(e={})=>`${A}/blobs${ce(e)}`,blob:(e,t={})=>`${A}/blobs/${ee(e)}${ce(t)}`,blobTicket:(e,t={})=>`${A}/blobs/${ee(e)}/ticket${ce(t)}`,share:e=>`${A}/access/tickets/${ee(e)}`,blobStatus:e=>`${A}/blobs/${ee(e)}/status`,blobVerify:e=>`${A}/blobs/${ee(e)}/verify`,providers:e=>`${A}/providers${ce(e)}`,blobProviders:e=>`${A}/blobs/${ee(e)}/providers`,transfersOf:e=>`api/v1/nodes/${ee(e)}/api/v1/transfers`,blobsOf:(e,t)=>`api/v1/nodes/${ee(e)}/api/v1/blobs${ce(t)}`,config:()=>`${A}/config`,sharedSettings:()=>`${A}/cluster/settings`,openapi:()=>"openapi.json",logs:(e={})=>`${A}/logs${ce(e)}`,diag:(e={})=>`${A}/diag${ce(e)}`,bandwidth:()=>`${A}/diag/bandwidth-test`,images:(e={})=>`${A}/images${ce(e)}`,image:(e,t,n={})=>`${A}/images/${ee(e)}/${ee(t)}${ce(n)}`,imageDisk:(e,t,n)=>`${A}/images/${ee(e)}/${ee(t)}/disk${ce({hash:n})}`,placement:(e,t)=>`${A}/images/${ee(e)}/${ee(t)}/placement`,collections:(e={})=>`${A}/collections${ce(e)}`,collection:(e,t={})=>`${A}/collections/${ee(e)}${ce(t)}`,resolve:e=>`${A}/resolve${ce(e)}`,tag:e=>`${A}/tags/${ee(e)}`,docs:(e={})=>`${A}/docs${ce(e)}`,docJoin:()=>`${A}/docs/join`,doc:e=>`${A}/docs/${ee(e)}`,docShare:e=>`${A}/docs/${ee(e)}/share`,docSync:e=>`${A}/docs/${ee(e)}/sync`,docPolicy:e=>`${A}/docs/${ee(e)}/policy`,docEvents:e=>`${A}/docs/${ee(e)}/events`,docEntries:(e,t={})=>`${A}/docs/${ee(e)}/entries${ce(jf(t))}`,docEntry:(e,t,n={})=>`${A}/docs/${ee(e)}/entries/${Hf(t,n)}`,authors:()=>`${A}/authors`,limits:()=>`${A}/limits`,schedules:()=>`${A}/schedules`,transfers:(e={})=>`${A}/transfers${ce(e)}`,uploads:(e={})=>`${A}/transfers${ce({direction:"upload",...e})}`,transferStats:()=>`${A}/transfers/stats`,transfer:e=>`${A}/transfers/${ee(e)}`},ra=e=>/^[\w./:=@%?&+,-]+$/.test(e)&&!/[?&]/.test(e)?e:`'${e.replaceAll("'","'\\''")}'`;function L(e,t,{body:n,file:o,output:a}={}){let r=["curl"];return e!=="GET"&&!o&&!(e==="POST"&&n)&&r.push("-X",e),n&&r.push("--json",ra(JSON.stringify(n))),o&&r.push("-T",ra(o)),a&&r.push("-o",ra(a)),r.push(ra(new URL(t,location.href).href)),r.join(" ")}var Dl=400,qf=250;function K(e,t){let n=0,o=0,a=!1,r=!1,s=0,l=u=>{clearTimeout(o),o=n?setTimeout(c,u):0};async function c(){a||document.hidden||(a=!0,r=!1,s=Date.now(),await e(),a=!1,l(r?Dl:t))}document.addEventListener("visibilitychange",()=>{!document.hidden&&n&&c()});let d=()=>{n--,n||clearTimeout(o)};return{changed(){n&&!r&&(r=!0,a||l(Math.max(0,s+Dl-Date.now())))},now:c,watch(){return n++,c(),d},watchLater(){return n++,l(t),d}}}function sa(e){let t=b(null),n=b(null),o=b([""]),a=b(null),r=oe(()=>o.value.length>1),s=0,l=0,c=0;async function d(){let f=++s;c=Date.now();try{let p=await e(o.value[o.value.length-1]);if(f!==s)return;Qt(()=>{t.value=p.items,a.value=p.next,n.value=null}),!p.items.length&&r.value&&m()}catch(p){f===s&&(n.value=O(p))}}function u(f){return o.value=f,d()}let m=()=>u(o.value.slice(0,-1));return{items:t,problem:n,hasPrevious:r,load:d,previousPage:m,number:oe(()=>o.value.length),hasNext:oe(()=>a.value!=null),nextPage:()=>u([...o.value,a.value??""]),firstPage:()=>u([""]),forget(){s++,Qt(()=>{t.value=null,n.value=null,o.value=[""],a.value=null})},changed(){l||=setTimeout(()=>{l=0,d()},Math.max(0,c+qf-Date.now()))}}}var Fl=100,Gf=1e3,Qn=b(null),Zn=b(null),Wr=b(!1),ge=({state:e})=>e==="completed"||e==="failed"||e==="cancelled",Uf={running:0,queued:1,paused:2},Ll=e=>Uf[e.state]??3,zl=e=>e.position||1/0,$e=oe(()=>Qn.value?[...Qn.value.values()].sort((e,t)=>Ll(e)-Ll(t)||zl(e)-zl(t)||0||(t.created??"").localeCompare(e.created??"")):null),gw=oe(()=>($e.value??[]).filter(e=>e.state==="running").reduce((e,t)=>e+(t.rate_bps||0),0));async function Wf(){let e=await y("GET",h.transfers({limit:Fl}));if(Wr.value=e.next!=null,e.next==null)return e.items;let t=await Promise.all(["running","queued","paused"].map(n=>y("GET",h.transfers({state:n,limit:Gf}))));return[...e.items,...t.flatMap(n=>n.items)]}var Ur=new Set;async function no(){let e=new Map;Ur.add(e);try{let t=new Map((await Wf()).map(n=>[n.id,n]));for(let n of e.values())Rl(t,n);Qn.value=t,Zn.value=null}catch(t){Zn.value=O(t)}finally{Ur.delete(e)}}var Vf=(e,t)=>ge(t)!==ge(e)?ge(t):e.bytes_fetched<t.bytes_fetched;function Rl(e,t){let n=e.get(t.id);n&&Vf(t,n)||(e.set(t.id,t),ge(t)&&Kf(e))}function zt(e){for(let n of Ur)n.set(e.id,e);let t=new Map(Qn.value??[]);Rl(t,e),Qn.value=t}function Kf(e){let t=[...e.values()].filter(ge);t.length<=Fl*2||e.delete(t.reduce((n,o)=>o.created<n.created?o:n).id)}var Jf=oe(()=>new Map(($e.value??[]).filter(e=>e.state==="running"&&e.format!=="hash_seq").map(e=>[e.hash,e.bytes_done]))),Bl=e=>Math.max(e.held_bytes,Jf.value.get(e.hash)??0),Il=e=>e.names.length||e.state==="complete"?void 0:($e.value??[]).find(t=>t.hash===e.hash)?.name??void 0,Qe=e=>($e.value??[]).filter(t=>e.includes(t.state)),jl=K(no,5e3),Hl=jl.watch;async function ql(e,t){zt(await y("PATCH",h.transfer(e),t)),jl.changed()}var an=b(null),eo=b(null);async function Xf(){try{an.value=await y("GET",h.transferStats()),eo.value=null}catch(e){eo.value=O(e)}}var{watch:ia,now:Gl}=K(Xf,2e3),Vr=b(null);async function Yf(){try{Vr.value=await y("GET",h.history("1y"))}catch{}}var{watch:Ul}=K(Yf,3e5),Qf=50,oo=b(null),to=b(null);async function Zf(){try{oo.value=(await y("GET",h.uploads({limit:Qf}))).items,to.value=null}catch(e){to.value=O(e)}}var{watch:la,now:Wl}=K(Zf,2e3);var Vl=32,em=16384,Kl="CollectionV0.",ca=b(new Map),Le=e=>ca.value.get(e.hash);async function tm({hash:e,size:t,state:n,format:o}){if(n!=="complete"||!t||t%Vl!==0||o==="raw"&&t>em&&!$e.peek()?.some(c=>c.hash===e&&c.format==="hash_seq"))return!1;let{bytes:a}=await Xn(h.blob(e),Vl),r=[...a].map(c=>c.toString(16).padStart(2,"0")).join(""),[s]=(await y("GET",h.resolve({what:r}))).matches;if(s?.state!=="complete"||!s.size)return!1;let l=await Xn(h.blob(r),Kl.length);return String.fromCharCode(...l.bytes)===Kl}var Kr=({path:e,path_b64:t=""})=>e??new TextDecoder().decode(Uint8Array.from(atob(t.replaceAll("-","+").replaceAll("_","/")),n=>n.charCodeAt(0)));async function yt(e){let t=ca.peek().get(e.hash);if(t?.bytes!=null)return t;if(!await tm(e))return;let{items:n,bytes:o}=await y("GET",h.collection(e.hash,{limit:2})),[a,r]=n.length?Kr(n[0]).split("/"):[""],s=n.length===1&&r==null,l={name:a,bytes:o,only:s&&n[0].hash||""};return ca.value=new Map(ca.peek()).set(e.hash,l),l}async function Jl(e){let t=[];for(let n="";n!=null;){let o=await y("GET",h.collection(e,{limit:1e3,cursor:n}));t.push(...o.items.filter(a=>!a.fault)),n=o.next}return t}var nm=50,wt=b({state:"",q:""}),Xl=oe(()=>wt.value.state!==""||wt.value.q!==""),rn=b({key:"added",isDown:!0}),ve=sa(e=>y("GET",h.blobs({limit:nm,cursor:e,sort:rn.value.key,order:rn.value.isDown?"desc":"asc",...wt.value})));function ln(e){return wt.value={...wt.value,...e},ve.firstPage()}function Yl(e){let t=rn.value;return rn.value={key:e,isDown:t.key===e?!t.isDown:e!=="name"},ve.firstPage()}var sn=b(new Map);function ua(e,t){let n=new Map(sn.value);for(let o of e)t?n.set(o.hash,o):n.delete(o.hash);sn.value=n}var Jr=b(new Map);async function om(){let e=(ve.items.value??[]).map(t=>t.hash);if(e.length)try{let{items:t}=await y("GET",h.providers({hashes:e.join()}));Jr.value=new Map(t.map(n=>[n.hash,n.peers]))}catch{}}var Ql=K(om,3e4),Zl=Ql.watch;_e(()=>{ve.items.value&&Ql.changed()});var am=64;async function rm(){for(let{hash:e}of ve.items.value??[]){let t=ve.items.value?.find(n=>n.hash===e);t?.format==="hash_seq"&&(t.size===am||!t.names.length)&&await yt(t).catch(()=>{})}}var ec=K(rm,3e4),tc=ec.watch;_e(()=>{ve.items.value&&ec.changed()});var sm=12,Xr=b(null);async function im(){try{Xr.value=(await y("GET",h.blobs({limit:sm,sort:"added",order:"desc"}))).items}catch{}}var nc=K(im,3e4),oc=nc.watch;function Yr(){ve.changed(),nc.changed()}var da=[{name:"overview",title:"Overview",href:"#/"},{name:"files",title:"Files",href:"#/files"},{name:"transfers",title:"Transfers",href:"#/transfers"},{name:"machines",title:"Machines",href:"#/machines"},{name:"docs",title:"Shared",more:"settings",href:"#/docs"}],Qr=[{name:"node",title:"This machine",href:"#/node"},{name:"limits",title:"Limits and schedule",href:"#/limits"},{name:"events",title:"Events",href:"#/events"},{name:"log",title:"Log",href:"#/log"},{name:"api",title:"API",href:"#/api"}],lm=[{name:"images",title:"Images",href:"#/images",of:"files"}],cm=[...da,...Qr,...lm],um={topology:"machines",peers:"machines"};function Zr(){let[,e="",t=""]=location.hash.split("/");return{page:cm.find(o=>o.name===(um[e]??e))??da[0],part:t,id:/^[0-9a-f]{64}$/.test(t)?t:""}}var N=b(Zr());addEventListener("hashchange",()=>{N.value=Zr()});var ze=e=>N.value.page.name===e?N.value.id:"",R=(e,t)=>`#/${e}${t?`/${t}`:""}`;function We(e,t){location.hash=R(e,t),N.value=Zr()}function es(e,t){let n=t[0];try{let a=localStorage.getItem(e);n=t.find(r=>r===a)??n}catch{}let o=b(n);return _e(()=>{try{localStorage.setItem(e,o.value)}catch{}}),o}var un=es("firn.theme",["auto","light","dark"]),X=es("firn.units",["bytes","bits"]),dn=es("firn.curl",["hidden","shown"]);_e(()=>{document.documentElement.dataset.theme=un.value,document.documentElement.dataset.curl=dn.value});var cn=b([]),dm=1;function ac(e,t,n,o){let a=dm++;cn.value=[...cn.value.slice(-3),{id:a,kind:e,text:t,hint:n}],o&&setTimeout(()=>ts(a),o)}function ts(e){cn.value=cn.value.filter(t=>t.id!==e)}var j=(e,t="")=>ac("info",e,t,t?2e4:4e3);function q(e,t){let{message:n,hint:o}=O(e);ac("error",`${t}: ${n}`,o,0)}var pm=5e3,fm=2e3,mm=1e3,je=b(null),as=b(!1),pa=b(null),ns=0;async function hm(){let e=++ns;try{let t=await y("GET",h.peers({limit:mm}));if(e!==ns)return;je.value=t.items,as.value=t.next!=null,pa.value=null}catch(t){e===ns&&(pa.value=O(t))}}var rc=oe(()=>new Map((je.value??[]).map(e=>[e.id,e.name]))),Pe=e=>rc.value.get(e??"")??"",gm=oe(()=>new Map([...rc.value].map(([e,t])=>[e.slice(0,10),t]))),ut=e=>_(e).replace(/\b[0-9a-f]{10}\b/g,t=>{let n=_(gm.value.get(t));return n?`${n} (${t})`:t}),rs=K(hm,pm),so=rs.now,Ve=rs.watch,io=b(null),pn=b(null);async function $m(){let e=ze("machines");if(e)try{let t=await y("GET",h.peer(e));if(e!==N.value.id)return;io.value=t,pn.value=null}catch(t){e===N.value.id&&(pn.value=O(t))}}var ss=K($m,fm),is=ss.now,sc=()=>(io.value=null,pn.value=null,ss.watch()),fa=b(null),ao=b(null);async function vm(){try{fa.value=(await y("GET",h.discovery())).sources,ao.value=null}catch(e){ao.value=O(e)}}var ls=K(vm,1e4),ic=ls.watch,lc=ls.changed;function cs(){rs.changed(),ss.changed(),ls.changed()}var bm={failed:0,connecting:1,disconnecting:2,connected:3,disconnected:4},os={state:e=>bm[e.state]??9,name:e=>`${e.name?0:1}${e.name??""} ${e.id}`,rtt:e=>e.rtt_ms,loss:e=>e.loss,rx:e=>e.rx_bps,tx:e=>e.tx_bps,score:e=>e.score,reputation:e=>e.reputation,reconnects:e=>e.reconnects},Ze=b(""),ro=b({key:"state",isDown:!1}),cc=oe(()=>{if(!je.value)return null;let{key:e,isDown:t}=ro.value,n=os[e];return je.value.filter(o=>Ze.value==="banned"?o.banned:!Ze.value||o.state===Ze.value).sort((o,a)=>Kn(n(o),n(a),t)||Kn(os.name(o),os.name(a),!1))});function uc(e){let t=ro.value;ro.value=t.key===e?{key:e,isDown:!t.isDown}:{key:e,isDown:["rx","tx","score","reconnects"].includes(e)}}var dc=oe(()=>{if(!je.value)return null;let e={known:je.value.length,banned:0};for(let t of je.value)e[t.state]=(e[t.state]??0)+1,t.banned&&e.banned++;return e});var ym=1e3,ds=b(null),co=b(null),ps=b(!1);async function wm(){try{let e=await y("GET",h.docs({limit:ym}));ds.value=e.items,ps.value=e.next!=null,co.value=null}catch(e){co.value=O(e)}}var fs=K(wm,5e3),ha=fs.now,fc=fs.watch,ms=fs.changed;async function mc({name:e,ticket:t}){let n=t?await y("POST",h.docJoin(),{ticket:t,...e&&{name:e}}):await y("POST",h.docs(),{name:e});return ha(),n}async function hc(e){await y("DELETE",h.doc(e.id)),ha()}var gc=(e,t)=>y("POST",h.docShare(e.id),{mode:t}),hs=b(new Set),ma=b(new Map);async function $c(){let[e,t]=await Promise.all([y("GET",h.authors()).catch(()=>({items:[]})),y("GET",h.docEntries("node-state",{limit:1e3})).catch(()=>({items:[]}))]);hs.value=new Set(e.items.map(o=>o.id));let n=new Map;for(let{author:o,key:a}of t.items){let r=a?.split("/").find(s=>/^[0-9a-f]{64}$/.test(s));r&&n.set(o,r)}ma.value=n}var vc=e=>hs.value.has(e)?{isOwn:!0}:{node:ma.value.get(e),name:Pe(ma.value.get(e))},Rt=b(null),fn=b(null),hn=b([]);async function xm(){let e=ze("docs");if(e)try{let[t,n]=await Promise.all([y("GET",h.doc(e)),y("GET",h.docSync(e))]);if(e!==N.value.id)return;Rt.value=t,hn.value=n.items,fn.value=null}catch(t){e===N.value.id&&(fn.value=O(t))}}var gs=K(xm,4e3),bc=gs.now,ga=gs.changed;function yc(){return Rt.value=null,fn.value=null,hn.value=[],gn.value=null,et.value="",Fe.forget(),Fe.load(),va(),gs.watch()}async function wc(){hn.value=(await y("POST",h.docSync(N.value.id),{})).items,ga()}var _m=200,et=b("");async function km(e){let t=ze("docs");if(!t)return{items:[],next:null};let n={limit:_m,prefix:et.value},o=await y("GET",h.docEntries(t,{...n,cursor:e}));for(;!o.items.length&&o.next!=null;)o=await y("GET",h.docEntries(t,{...n,cursor:o.next}));return o}var Fe=sa(km);function $a(e){return et.value=e,Fe.firstPage()}var gn=b(null),uo=b(null),us="";async function va(){if(ze("docs"))try{let e=await tn("GET",h.docPolicy(N.value.id));us=e.version,gn.value=e.json,uo.value=null}catch(e){uo.value=O(e)}}async function xc(e){try{let t=h.docPolicy(N.value.id),n=await tn("PUT",t,e,us);us=n.version,gn.value=n.json}catch(t){throw O(t).code==="precondition_failed"&&await va(),t}ga()}var $s=64*1024,Je=b(null),xt=b(null),mn=b(null),$n=b(!1),po=b(""),lo=0;async function Bt(e="0"){if(!ze("docs"))return;let t=++lo,n=po.value,o=h.docEntry(N.value.id,Je.value??{},{timeout:e,author:n});try{let a=await Xn(o,$s);if(t!==lo)return;xt.value=a,mn.value=null}catch(a){if(t!==lo)return;xt.value=null,mn.value=O(a)}}var Tm=32,ba=b([]);async function _c(e){if(!ze("docs"))return;let t=new Set([e.author??"",...(Fe.items.value??[]).map(a=>a.author),...hs.value,...ma.value.keys()]),n=e.key??"",o=n?await Promise.all([...t].filter(Boolean).slice(0,Tm).map(a=>y("GET",h.docEntries(N.value.id,{prefix:n,author:a,limit:1})).then(r=>r.items,()=>[]))):[];nn(Je.value??{},e)&&(ba.value=o.flat().filter(a=>nn(a,e)).sort((a,r)=>r.timestamp.localeCompare(a.timestamp)))}function tt(e){lo++,po.value="",Je.value=e,xt.value=null,mn.value=null,$n.value=e!=null&&e.hash==null,ba.value=[],e?.hash&&(Bt(),_c(e))}function kc(e){if(!(!Je.value?.hash||$n.value||!nn(Je.value,e))){if(e.size){Bt(),_c(e);return}lo++,xt.value=null,mn.value=new ct(404,{code:"doc_key_not_found"})}}async function Tc(e,t,{version:n,unless:o,prefix:a}={}){let r=h.docEntry(N.value.id,e,{prefix:a}),s={...n&&{"If-Match":n},...o&&{"If-None-Match":o}},l=await y("PUT",r,t,s);tt(l),Fe.changed()}async function Sc(e,{prefix:t}={}){await y("DELETE",h.docEntry(N.value.id,e,{prefix:t})),tt(null),Fe.changed()}var Sm=4e3,Cm=3e3,Pm=["content_ready","sync_started","sync_finished","neighbor_up","neighbor_down","deleted"],Ft=b(new Set);function Mm(e){let t=Be(e);Ft.value=new Set(Ft.value).add(t),setTimeout(()=>{Ft.value=new Set([...Ft.value].filter(n=>n!==t))},Sm)}function Em(e){let t=JSON.parse(e.data);Ft.value.size<200&&Mm(t),kc(t),Fe.changed(),ga()}function Cc(){Fe.changed(),ga()}function pc(){Cc(),Je.value?.hash&&kc(Je.value)}function Om(e,t){let n=new EventSource(h.docEvents(e));for(let o of["insert_local","insert_remote"])n.addEventListener(o,Em);for(let o of Pm)n.addEventListener(o,Cc);return n.addEventListener("reset",pc),n.onopen=pc,n.onerror=()=>{n.readyState===EventSource.CLOSED&&t()},n}function Pc(){let e=ze("docs"),t=null,n=0,o=()=>{clearTimeout(n),t?.close(),t=null},a=()=>{o(),!(document.hidden||!e)&&(t=Om(e,()=>{n=setTimeout(a,Cm)}))};return a(),document.addEventListener("visibilitychange",a),()=>{document.removeEventListener("visibilitychange",a),o()}}var ya=`firn.user ${location.pathname}`;function Nm(){try{return localStorage.getItem(ya)??""}catch{return""}}function bs(e){try{e?localStorage.setItem(ya,e):localStorage.removeItem(ya)}catch{}}var vn=Nm(),Xe=b(null),vs=!1;async function Am(){if(!(vs||Xe.value)){vs=!0;try{let e=await y("GET",h.session());e.kind==="nobody"&&(bs(""),Xe.value=e)}catch{}vs=!1}}async function wa(e){let{name:t}=await y("POST",h.session(),e);bs(t??""),location.reload()}async function Mc(){await y("DELETE",h.session()),bs(""),location.reload()}function Ec(){_l(Am),addEventListener("storage",e=>{e.key===ya&&location.reload()})}var xs=["blob_added","blob_removed","blob_state","transfer","tag","peer","discovery","p2p","doc","access","task_error","reset"],nt=b("waiting"),be=b(0),Dm=1e3,ys=0,_s=()=>{},Dc=`firn-events${ke&&` ${ke}`}`,bn="BroadcastChannel"in self?new BroadcastChannel(Dc):null;function Lm(e){let t=nt.value;if(nt.value=e,e==="lost"){let n=Date.now();ys||=setTimeout(()=>{be.value=n},Dm)}else clearTimeout(ys),ys=0,be.value=0;e==="live"&&t==="lost"&&_s("reset",{})}function fo(e){bn?.postMessage(e),Lc(e)}function Lc(e){e.connection?Lm(e.connection):e.type&&_s(e.type,e.data,e.id)}var Oc=5e3,zm=5e3;function Nc(){let e=0,t=null,n=()=>{if(t?.close(),!Xe.value){e=Date.now(),t=new EventSource(h.events()),t.onopen=()=>{e=Date.now(),fo({connection:"live"})},t.onerror=()=>{fo({connection:"lost"}),t?.readyState===EventSource.CLOSED&&setTimeout(n,2e3)};for(let o of xs)t.addEventListener(o,a=>{e=Date.now();try{let r=a.lastEventId;fo({type:o,data:JSON.parse(a.data),id:r})}catch{}})}};nt.value==="live"&&fo({connection:"lost"}),n(),setInterval(async()=>{let o=nt.value==="live";Date.now()-e<Oc||await Ml(h.livez(),zm)!==o&&(o&&fo({connection:"lost"}),n())},Oc),bn?.addEventListener("message",({data:o})=>{o.ask&&bn.postMessage({connection:nt.value})})}function zc(e){if(_s=e,!bn||!navigator.locks){Nc();return}bn.addEventListener("message",({data:t})=>Lc(t)),bn.postMessage({ask:!0}),navigator.locks.request(Dc,()=>(Nc(),new Promise(()=>{})))}var ks=500,Fm=1e4,ot=b([]),yn=b(""),wn=b(!1),Fc=1,mo=[],Ac=(e,t)=>[t,...e.filter(({type:n,data:o})=>n!=="transfer"||n!==t.type||o.id!==t.data.id||o.state!==t.data.state)].slice(0,ks);function Rc(e,t,n){let o={n:Fc++,at:Date.now(),type:e,data:t,id:n};wn.value?mo=Ac(mo,o):ot.value=Ac(ot.value,o)}function Bc(e){wn.value=e,!e&&(ot.value=[...mo,...ot.value].slice(0,ks),mo=[])}function Ic(){mo=[],ot.value=[]}var Ts=oe(()=>yn.value?ot.value.filter(e=>e.type===yn.value):ot.value);function Rm(e,t){let[n,o]=e.split("-");return`${n}-${Math.max(0,Number(o)-t)}`}var ws=!1;async function jc(){if(!ws){ws=!0;try{let e=await y("GET",h.events({wait:"0"})),t=await y("GET",h.events({since:Rm(e.next,Fm),wait:"0"})),n=new Set(ot.value.map(a=>a.id)),o=t.events.filter(a=>!n.has(a.id)).reverse().map(a=>({n:Fc++,at:0,...a}));ot.value=[...ot.value,...o].slice(0,ks)}catch{ws=!1}}}var ho=b(null),xn=b(null),It=b(null),xa=b(null);async function Ss(e,t){let n=e.format==="hash_seq"||Le(e)?"true":"",o=a=>y("GET",h.blobTicket(e.hash,{sequence:n,named:a,open:t}));if(!e.names.length)return o("");try{return await o("true")}catch(a){if(O(a).status!==400)throw a;return o("")}}async function Bm(){let e=ze("files"),t=()=>e===ze("files");if(e){try{let n=await y("GET",h.blobStatus(e));t()&&await yt(n);let o=t()&&n.state==="complete"?await Ss(n,"false").catch(()=>null):null;if(!t())return;ho.value=n,xa.value=o,xn.value=null}catch(n){t()&&(xn.value=O(n));return}try{let{items:n}=await y("GET",h.blobProviders(e));t()&&(It.value=n)}catch{t()&&(It.value=[])}}}var Cs=K(Bm,15e3),Hc=Cs.now,_a=Cs.changed;function qc(){return ho.value=null,xn.value=null,It.value=null,xa.value=null,Cs.watch()}var ka=b(null),jt=oe(()=>ka.value&&[...ka.value,...(je.value??[]).filter(e=>e.pinned&&!e.banned&&e.last_error&&e.state!=="connected"&&!ka.value?.some(t=>t.id===e.id)).map(e=>({id:e.id,name:e.name??"",self:!1,connected:!1}))]);async function Im(){try{ka.value=(await y("GET",h.nodes())).items}catch{}}var Gc=K(Im,1e4),Ps=Gc.changed,Ta=Gc.watch;var jm=/^\[([+!-])\](\S+) (.*)$/;function Uc(e){return e.split(`
`).flatMap(t=>{let n=jm.exec(t);if(!n)return[];let[,o,a,r]=n;return[{name:a,state:o==="+"?"well":o==="!"?"degraded":"failed",text:r.replace(/^(failed|degraded): /,"")}]})}var Hm=[[/not who it should|identity/,"Another node answers there. Was its key changed, or the address given to another machine? Connect with its present id."],[/banned/,"That node has banned this one. Only its operator can remove the ban."],[/enough peers/,"That node has as many links as its setting peers.max_links allows. Raise it there."],[/refused|no protocol|closed/,"The node answers but refuses the connection. Does it run a compatible version?"],[/unreachable|no route/,"This machine has no route to the address. Check its network and routes."],[/timed out|no answer|nothing was heard|timeout/,"There is no answer. Is the node running, and does a firewall let UDP through to its port?"]];function Sa(e){if(e.banned)return"It is banned here. Unban it to let it connect.";if(e.state==="connected"||e.state==="connecting"&&!e.last_error)return"";if(!e.addresses.length)return"No address of it is known. Connect with id@ip:port or a ticket, or let discovery find it.";if(!e.last_error)return"";let t=e.last_error.toLowerCase();return Hm.find(([n])=>n.test(t))?.[1]??"The connection is tried again automatically."}var qm=[{word:"good",rttMs:50,loss:.005},{word:"fair",rttMs:200,loss:.02}];function Wc({rtt_ms:e,loss:t}){return e==null&&t==null?"unknown":qm.find(n=>(e??0)<=n.rttMs&&(t??0)<=n.loss)?.word??"poor"}var Vc={good:"up to 50 ms, 0.5 % loss",fair:"up to 200 ms, 2 % loss",poor:"more delay or loss",unknown:"not measured",lost:"gone"};function Kc(e){return e>1e3?Math.min(6,1+Math.floor(Math.log10(e/1e3)+1)):1}var U=b(null),He=b(null),J=b(Date.now()),Jc=0;async function dt(){try{U.value=await y("GET",h.node()),He.value=null,Jc=Date.now()-U.value.uptime_s*1e3}catch(e){He.value=O(e)}}var Xc=K(dt,1e4),Ca=Xc.watchLater,Yc=Xc.changed,Qc=()=>(J.value-Jc)/1e3;setInterval(()=>{J.value=be.value||Date.now()},1e3);var _n=b(null),go=b(null);async function Gm(){try{_n.value=Uc(await Cl(h.readyz())),go.value=null}catch(e){go.value=O(e)}}var Ms=K(Gm,1e4),Pa=Ms.changed,Ma=Ms.watch;async function Ea(e){try{await y("POST",e?h.p2pStart():h.p2pStop())}finally{dt(),Ms.now()}}var pt=b(null);async function Um(){try{pt.value=await y("GET",h.storage())}catch{}}var Zc=K(Um,1e4),Es=Zc.changed,kn=Zc.watch;var tu=()=>({nodes:new Map,links:new Map}),nu=({from:e,to:t})=>e<t?`${e} ${t}`:`${t} ${e}`;function Wm(e){let t=0;for(let n=0;n<e.length;n++)t=t*31+e.charCodeAt(n)>>>0;return t/2**32*2*Math.PI}function eu(e,t,n){let o=!1;for(let[a,r]of e)t.has(a)||r.goneAt||(r.goneAt=n,o=!0);return o}function Vm(e,t,n){let o=e.nodes.get(t.id);if(o){let r=o.goneAt!==0;return Object.assign(o,{data:t,goneAt:0}),r}let a={id:t.id,data:t,links:[],degree:0,goneAt:0,x:NaN,y:NaN,radius:0};return e.nodes.set(t.id,a),n.push(a),!0}function Km(e,t){let n=nu(t),o=e.links.get(n);if(o){let s=o.goneAt!==0;return Object.assign(o,{data:t,goneAt:0}),s}let a=e.nodes.get(t.from),r=e.nodes.get(t.to);return!a||!r||a===r?!1:(e.links.set(n,{key:n,source:a,target:r,data:t,goneAt:0}),!0)}function ou(e){for(let t of e.nodes.values())t.links=[],t.degree=0;for(let t of e.links.values())for(let n of[t.source,t.target])n.links.push(t),t.goneAt||n.degree++}var $o=(e,t)=>e.source===t?e.target:e.source;function Jm(e){let t=e;for(;;){let n=[];for(let o of t){let a=o.links.map(r=>$o(r,o)).find(r=>!Number.isNaN(r.x));if(!a)n.push(o);else{let r=Wm(o.id);o.x=a.x+40*Math.cos(r),o.y=a.y+40*Math.sin(r)}}if(!n.length||n.length===t.length){t=n;break}t=n}t.sort((n,o)=>o.degree-n.degree).forEach((n,o)=>{let a=14*Math.sqrt(o+.5),r=o*Math.PI*(3-Math.sqrt(5));n.x=a*Math.cos(r),n.y=a*Math.sin(r)})}function au(e,{nodes:t,links:n},o){let a=[],r=new Set,s=new Set,l=!1;for(let c of t)r.add(c.id),l=Vm(e,c,a)||l;for(let c of n)s.add(nu(c)),l=Km(e,c)||l;return l=eu(e.nodes,r,o)||l,l=eu(e.links,s,o)||l,l&&ou(e),Jm(a),l}function ru(e,t){let n=a=>a.goneAt!==0&&t-a.goneAt>=6e3,o=!1;for(let[a,r]of e.links)(n(r)||n(r.source)||n(r.target))&&(e.links.delete(a),o=!0);for(let[a,r]of e.nodes)n(r)&&(e.nodes.delete(a),o=!0);return o&&ou(e),o}var su=e=>[...e.links.values(),...e.nodes.values()].some(t=>t.goneAt!==0),Os=e=>e.goneAt!==0||e.source.goneAt!==0||e.target.goneAt!==0||e.source.data.state==="lost"||e.target.data.state==="lost";function Tn({data:{bytes:e,free:t}}){if(t==null)return 0;let n=(e??0)+t;return n>0?(e??0)/n:1}function vo(e){let t=new Map;for(let n of e.nodes.values()){let{site:o}=n.data;o&&t.set(o,[...t.get(o)??[],n])}return t.size>1?[...t]:[]}var Xm=4e3,Ee=tu(),Ke=b(0),yo=b(0),bo=b(null),Oa=b(null),Ye=b(!1),Na=b("");function lu(e){Ke.value++,e&&yo.value++}var iu=0;function cu(){clearTimeout(iu),su(Ee)&&(iu=setTimeout(()=>{!Ye.value&&ru(Ee,Date.now())&&lu(!0),cu()},500))}async function Ym(){if(!Ye.value)try{let e=await y("GET",h.topology());if(Ye.value)return;lu(au(Ee,e,Date.now())),Oa.value=e.generated_at,bo.value=null,cu()}catch(e){bo.value=O(e)}}var Ns=K(Ym,Xm),As=Ns.now,Ds=Ns.changed,uu=Ns.watch;function du(e){Ye.value=e,e||As()}var wo=oe(()=>(Ke.value,[...Ee.nodes.values()])),Aa=oe(()=>(Ke.value,[...Ee.links.values()])),xo=(e,t)=>!t||e.id.startsWith(t)||(e.data.name??"").toLowerCase().includes(t),Ht=oe(()=>Na.value.trim().toLowerCase());function Ls(){dt(),ve.load(),no()}function pu(){Yc(),Ps(),cs(),Ds()}function Qm(){Pa(),pu()}var Zm=new Set(["blob_added","blob_removed","blob_state","tag"]);function eh(e,t,n){Rc(e,t,n),e==="transfer"?(zt(t),t.state==="completed"&&(Yr(),_a())):Zm.has(e)?(Yr(),Es()):e==="peer"?pu():e==="doc"?ms():e==="p2p"?Qm():e==="discovery"?(lc(),Pa()):e==="reset"&&(Ls(),Pa(),Es(),Ps(),cs(),Ds(),ms())}function th(){if(Xe.value){document.title="Log in · Firn";return}let e=($e.value??[]).filter(o=>!ge(o)).length,t=_(U.value?.name),n=be.value?"No contact · ":e?`${e} ↓ `:"";document.title=`${n}${t?`${t} · `:""}Firn`}function fu(){_e(th),_e(()=>{document.documentElement.classList.toggle("lost",be.value>0)}),Ls(),zc(eh),_e(()=>{ke&&nt.value==="lost"&&dt()}),setInterval(()=>{He.value&&nt.value!=="live"&&!Xe.value&&Ls()},3e3)}var nh=2,oh=4,Re=b([]),ah=1;function Sn(e,t){Re.value=Re.value.map(n=>n.id===e?{...n,...t}:n)}var zs=(e,t,n,o=[],a=[])=>({id:ah++,name:e,isFolder:t,files:n,emptyFolders:o,skipped:a,count:n.length,size:n.reduce((r,{file:s})=>r+s.size,0),state:"waiting",done:0,abort:null,problem:null,result:null});function Fs(e){Re.value=[...Re.value,...e],Da()}var Rs=e=>Fs([...e].map(t=>zs(t.name,!1,[{path:t.name,file:t}])));function mu(e){let t=[...e].map(n=>({path:n.webkitRelativePath,file:n}));t.length&&Fs([zs(t[0].path.split("/")[0],!0,t)])}async function rh(e){let t=e.createReader(),n=[];for(;;){let o=await new Promise((a,r)=>t.readEntries(a,r));if(!o.length)return n;n.push(...o)}}async function hu(e,t,n,o){let a=e.fullPath.replace(/^\//,"");if(e.isFile){let s=await new Promise((l,c)=>e.file(l,c));t.push({path:a,file:s});return}let r=await rh(e);r.length||n.push(a);for(let s of r)await hu(s,t,n,o).catch(()=>o.push(`${a}/${s.name}`))}async function gu(e){let t=[...e.items].map(o=>o.webkitGetAsEntry()),n=t.filter(o=>o?.isDirectory);Rs([...e.files].filter((o,a)=>!t[a]?.isDirectory));for(let o of n){if(!o)continue;let a=[],r=[],s=[];await hu(o,a,r,s),Fs([zs(o.name,!0,a,r,s)])}}var sh=(e,t)=>Gr(h.blobs({name:e.name}),e.files[0].file,t);function ih(e,t){let[n,o]=[e,t].map(({path:a})=>a.replaceAll("/","\0"));return n<o?-1:n>o?1:0}function lh(e,t){let n=[],o=new Set(e.skipped),a=m=>[...m].every(f=>f>=" "&&f!=="")||!o.add(m);for(let m of e.emptyFolders.filter(a))n.push({path:m,kind:"folder"});let r=new Set,s=e.files.filter(({path:m})=>a(m)),l=0,c=()=>{s.length=0,r.forEach(m=>m())};async function d(){for(let m=s.shift();m;m=s.shift()){let{path:f,file:p}=m,v=0,$=Gr(h.blobs({name:p.name,keep:"cache"}),p,g=>{l+=g-v,v=g,t(l)});r.add($.abort);try{n.push({path:f,hash:(await $.done).hash}),o.delete(f)}catch(g){if(O(g).code!=="unreadable")throw g;o.add(f)}r.delete($.abort)}}async function u(){try{await Promise.all(Array.from({length:oh},d))}catch(f){throw c(),f}if(Sn(e.id,{skipped:[...o]}),!n.length)throw new Error("Nothing in the folder can be stored.");n.sort(ih);let{hash:m}=await y("POST",h.collections({name:e.name}),{entries:n});return{hash:m,created:!0}}return{done:u(),abort:c}}function Da(){let e=Re.value.filter(t=>t.state==="running").length;Re.value.filter(t=>t.state==="waiting").slice(0,Math.max(0,nh-e)).forEach(ch)}async function ch(e){let{id:t}=e,{done:n,abort:o}=(e.isFolder?lh:sh)(e,a=>Sn(t,{done:a}));Sn(t,{state:"running",abort:o});try{let a=await n;Sn(t,{state:"done",done:e.size,result:a,files:[]})}catch(a){let r=O(a),s=r.code==="cancelled"?"cancelled":"failed";Sn(t,{state:s,problem:r})}Da()}function $u(e){Sn(e,{state:"waiting",done:0,problem:null}),Da()}function vu(e){Re.value.find(t=>t.id===e)?.abort?.(),Re.value=Re.value.filter(t=>t.id!==e),Da()}var qt=e=>e.state!=="running"&&e.state!=="waiting";function bu(){Re.value=Re.value.filter(e=>!qt(e))}addEventListener("beforeunload",e=>{Re.value.some(t=>!qt(t))&&e.preventDefault()});var uh={copy:"M6 6V3.5h6.5V10H10M3.5 6H10v6.5H3.5z",download:"M8 2.5v7.5M4.8 7L8 10.2 11.2 7M3 13.5h10",upload:"M8 10.5V3M4.8 6L8 2.8 11.2 6M3 13.5h10",more:"M3.4 8h.1M8 8h.1M12.6 8h.1",close:"M4 4l8 8M12 4l-8 8",sun:"M8 5.2a2.8 2.8 0 100 5.6 2.8 2.8 0 000-5.6zM8 1.5v1.3M8 13.2v1.3M1.5 8h1.3M13.2 8h1.3M3.4 3.4l.9.9M11.7 11.7l.9.9M3.4 12.6l.9-.9M11.7 4.3l.9-.9",moon:"M13 9.6A5.4 5.4 0 016.4 3a5.4 5.4 0 106.6 6.6z",auto:"M2.5 3.5h11v7h-11zM6 13.5h4M8 10.5v3",plus:"M8 3.5v9M3.5 8h9",minus:"M3.5 8h9",fit:"M3 6V3h3M10 3h3v3M13 10v3h-3M6 13H3v-3",check:"M3.5 8.5l3 3 6-7",search:"M7 2.5a4.5 4.5 0 100 9 4.5 4.5 0 000-9zM10.3 10.3l3.2 3.2",gear:"M8 5.8a2.2 2.2 0 100 4.4 2.2 2.2 0 000-4.4zM8 1.8v2M8 12.2v2M1.8 8h2M12.2 8h2M3.6 3.6L5 5M11 11l1.4 1.4M3.6 12.4L5 11M11 5l1.4-1.4",down:"M4 6l4 4 4-4",right:"M6 4l4 4-4 4",warn:"M8 2.5L14 13H2zM8 6.5v3M8 11.3h.1"},se=({name:e})=>i`
<svg class=${`icon icon-${e}`} viewBox="0 0 16 16" aria-hidden="true" focusable="false">
<path d=${uh[e]} />
</svg>`,Fa=()=>i`
<svg class="logo" viewBox="0 0 32 32" aria-hidden="true" focusable="false">
<path d="M16 5.5v21M6.9 10.75l18.2 10.5M25.1 10.75L6.9 21.25" />
<path d="M12.8 7.6L16 10.4l3.2-2.8M12.8 24.4l3.2-2.8 3.2 2.8" />
</svg>`;function dh(e){let t=document.createElement("textarea");t.value=e,t.readOnly=!0,t.className="offscreen";let n=document.activeElement;document.body.append(t),t.select();let o=document.execCommand("copy");return t.remove(),n instanceof HTMLElement&&n.focus(),o}async function ph(e){try{return await navigator.clipboard.writeText(e),!0}catch{return dh(e)}}async function ue(e,t,n){await ph(e)?j(`${t} copied`,n):q(new Error("the browser does not allow it; select the text instead"),`Copying ${t.toLowerCase()}`)}function I({text:e,what:t,label:n}){let o=t==="Curl command",[a,r]=M(!1);return i`
<button type="button"
class=${`button ${n?"small":"bare"} ${o?"curl":""}`} onClick=${async()=>{await ue(e,t),r(!0),setTimeout(()=>r(!1),1500)}} title=${`Copy ${t.toLowerCase()}`}
aria-label=${`Copy ${t.toLowerCase()}`}>
<${se} name=${a?"check":"copy"} />${n}
</button>`}var k=({name:e,children:t})=>i`
<div class="fact"><dt>${e}</dt><dd>${t}</dd></div>`,qe=({text:e,what:t})=>i`
<span class="copied"><code class="cut" title=${e}>${e}</code>
<${I} text=${e} what=${t} /></span>`,ft=({percent:e,label:t,tone:n=""})=>i`
<progress class=${`bar ${n}`} aria-label=${t} max="100"
value=${e??void 0}></progress>`,yu={ArrowDown:1,ArrowUp:-1},Gt=(e,t)=>[...e?.querySelectorAll(t)??[]].filter(n=>n instanceof HTMLElement);function Me({label:e,items:t,face:n,icon:o="more",onOpen:a}){let[r,s]=M(!1),l=Se(null),c=Se(null),d=()=>Gt(l.current,"[role^=menuitem]");S(()=>{if(!r)return;d()[0]?.focus();let p=v=>{v.target instanceof Node&&l.current?.contains(v.target)||s(!1)};return document.addEventListener("pointerdown",p),()=>document.removeEventListener("pointerdown",p)},[r,t.length]);let u=()=>{r||a?.(),s(!r)},m=p=>{if(p.key==="Escape"&&r)s(!1),c.current?.focus();else if(p.key==="Tab")s(!1);else if(r&&yu[p.key]){p.preventDefault();let v=d(),$=v.findIndex(g=>g===document.activeElement)+yu[p.key];v[($+v.length)%v.length].focus()}},f=p=>{s(!1),c.current?.focus(),p.run()};return i`
<div class="menu" ref=${l} onKeyDown=${m}>
<button type="button" class=${`button ${n?"small":"bare"}`} ref=${c}
aria-haspopup="menu" aria-expanded=${String(r)} aria-label=${e}
title=${o==="more"?n??"More":e} onClick=${u}>
${n?i`<span class="menu-face">${n}</span><${se} name="down" />`:i`<${se} name=${o} />`}
</button>
${r&&i`
<div class="menu-list" role="menu" aria-label=${e}>
${t.map(p=>i`
<button type="button" tabindex="-1"
role=${p.isOn==null?"menuitem":"menuitemcheckbox"}
aria-checked=${p.isOn==null?void 0:String(p.isOn)}
class=${`${p.danger?"danger":""} ${p.hasLine?"with-line":""}`}
onClick=${()=>f(p)}>${p.label}</button>`)}
</div>`}
</div>`}var La=b(null);function ae(e){return new Promise(t=>{La.value={...e,resolve:t}})}function Bs(e){let t=La.value?.resolve;La.value=null,t?.(e)}function wu(){let e=Se(null),t=La.value;return S(()=>{t&&e.current?.showModal()},[t]),t?i`
<dialog ref=${e} class="dialog" aria-labelledby="dialog-title"
onCancel=${a=>{a.preventDefault(),Bs(null)}}>
<form onSubmit=${a=>{a.preventDefault();let r={};for(let[s,l]of new FormData(a.currentTarget))r[s]=String(l);Bs(r)}}>
<h2 id="dialog-title">${t.title}</h2>
${t.body}
<div class="dialog-actions">
<button type="button" class="button" onClick=${()=>Bs(null)}>
Cancel</button>
<button type="submit"
class=${t.danger?"button danger":"button primary"}>
${t.confirm}</button>
</div>
</form>
</dialog>`:null}var F=({problem:e,doing:t,onRetry:n})=>i`
<div class="problem" role="alert">
<p><strong>${t}</strong> ${_(e.message)}</p>
${e.hint&&i`<p class="muted">${e.hint}</p>`}
${e.requestId&&e.status>=500&&i`
<p class="muted">The node’s log has more under request${" "}
<code>${e.requestId}</code>.</p>`}
${n&&i`
<button type="button" class="button small" onClick=${n}>
Try again</button>`}
</div>`,Ge=({error:e,id:t})=>e&&i`
<p class="form-error" id=${t} role="alert">
${e.message}${e.hint&&i` <span>${e.hint}</span>`}</p>`,Ra=({list:e,label:t})=>(e.hasNext.value||e.hasPrevious.value)&&i`
<nav class="pager" aria-label=${t}>
<button type="button" class="button small" disabled=${!e.hasPrevious.value}
onClick=${e.previousPage}>Previous</button>
<span class="muted">Page ${e.number.value}</span>
<button type="button" class="button small" disabled=${!e.hasNext.value}
onClick=${e.nextPage}>Next</button>
</nav>`;function ye({name:e,label:t,sorting:n,onSort:o,className:a=""}){let r=n.key===e,s=n.isDown?"descending":"ascending";return i`
<th scope="col" class=${a} aria-sort=${r?s:void 0}>
<button type="button" class="sort-button" onClick=${()=>o(e)}>
${t}<span class="sort-mark" aria-hidden="true">${r?n.isDown?"↓":"↑":""}</span></button>
</th>`}var B=e=>t=>e(t.currentTarget.value),_t=({id:e,label:t,value:n,isWrong:o,onInput:a,isBare:r,name:s})=>i`
<div class="field speed-field">
<label class=${r?"offscreen":""} for=${e}>${t}</label>
<input id=${e} name=${s} type="text" autocomplete="off" spellcheck=${!1}
placeholder="no limit" value=${n} aria-invalid=${String(!!o)}
onInput=${a&&B(a)} />
</div>`,Is=240,za=48;function fh(e,t){let n=Is/Math.max(1,e.length-1),o="",a=!1;return e.forEach((r,s)=>{if(r==null){a=!1;return}let l=za-2-r/t*(za-6);o+=`${a?"L":"M"}${(s*n).toFixed(1)} ${l.toFixed(1)}`,a=!0}),o}function _o({name:e,values:t,format:n,tone:o="",span:a="the last minute"}){let r=t.filter(d=>d!=null);if(!r.length)return i`<p class="spark"><span class="spark-name">${e}</span>${" "}
<span class="muted">not measured yet</span></p>`;let s=Math.max(...r),l=n(r.at(-1)),c=fh(t,s||1);return i`
<figure class="spark">
<figcaption><span class="spark-name">${e}</span>
<strong class="num">${l}</strong>
<span class="muted num">at most ${n(s)}</span></figcaption>
<svg class=${`spark-line ${o}`} viewBox=${`0 0 ${Is} ${za}`}
preserveAspectRatio="none" role="img"
aria-label=${`${e} of ${a}: ${l} now, ${n(s)} at most`}>
<path class="spark-base" d=${`M0 ${za-1}H${Is}`} />
<path d=${c} />
</svg>
</figure>`}var Ia=b(!1),Ba=e=>e.dataTransfer?.types.includes("Files")??!1;function mh(){let e=0,t=new AbortController,{signal:n}=t;return addEventListener("dragover",o=>{Ba(o)&&o.preventDefault()},{signal:n}),addEventListener("dragenter",o=>{Ba(o)&&(Ia.value=++e>0)},{signal:n}),addEventListener("dragleave",o=>{Ba(o)&&(Ia.value=--e>0)},{signal:n}),addEventListener("drop",o=>{e=0,Ia.value=!1,Ba(o)&&(o.preventDefault(),o.dataTransfer&&gu(o.dataTransfer).catch(a=>q(a,"Reading the folder")))},{signal:n}),()=>t.abort()}function _u(){return S(mh,[]),Ia.value&&i`
<div class="drop-zone" aria-hidden="true">
<p><${se} name="upload" /> Drop to store in this node</p>
</div>`}var xu=e=>({currentTarget:t})=>{e(t.files??[]),t.value=""},ja=()=>i`
<label class="button primary file-button">
<${se} name="upload" />Add files
<input type="file" multiple onChange=${xu(Rs)} />
</label>
<label class="button file-button">
Add folder
<input type="file" webkitdirectory onChange=${xu(mu)} />
</label>`,hh={waiting:"Waiting",running:"Uploading",done:"Stored",failed:"Failed",cancelled:"Stopped"},gh={done:"good",failed:"bad",running:"busy"},ku=e=>e.state==="running"&&e.done>=e.size,$h=e=>ku(e)?"Storing":e.state==="done"&&!e.result?.created?"Known already":hh[e.state],vh=({u:e})=>i`
<li class="upload" data-state=${e.state}>
<div class="transfer-head">
<span class=${`state ${gh[e.state]??""}`}>${$h(e)}</span>
<span class="file-name">${_(e.name)}</span>
${e.isFolder&&i`<span class="muted">${e.count} files</span>`}
<span class="spring"></span>
<span class="facts-line">
${qt(e)?P(e.size):`${P(e.done)} of ${P(e.size)}`}</span>
${e.result&&i`
<${I} text=${e.result.hash} what="Hash" label="Hash" />`}
${e.state==="failed"&&i`
<button type="button" class="button small" onClick=${()=>$u(e.id)}>
Try again</button>`}
<button type="button" class="button bare"
aria-label=${qt(e)?`Dismiss ${_(e.name)}`:`Stop uploading ${_(e.name)}`}
onClick=${()=>vu(e.id)}><${se} name="close" /></button>
</div>
${!qt(e)&&i`
<${ft} percent=${ku(e)?null:lt(e.done,e.size)}
label=${`Upload of ${_(e.name)}`} />`}
${e.skipped.length>0&&i`
<p class="transfer-error">Left out, because it cannot be read or its name has a control
character: ${e.skipped.slice(0,3).map(_).join(", ")}${e.skipped.length>3&&` and ${e.skipped.length-3} more`}</p>`}
${e.problem&&e.state==="failed"&&i`
<p class="transfer-error">${e.problem.message} ${e.problem.hint}</p>`}
</li>`;function Ha(){let e=Re.value;return e.length?i`
<div class="uploads">
<ul aria-label="Uploads">
${e.map(t=>i`<${vh} key=${t.id} u=${t} />`)}
</ul>
${e.length>1&&e.every(qt)&&i`
<button type="button" class="button small" onClick=${bu}>
Clear this list</button>`}
</div>`:null}var kt=({name:e,label:t,type:n="password",autocomplete:o,value:a,isFirst:r})=>i`
<div class="field">
<label for=${`login-${e}`}>${t}</label>
<input id=${`login-${e}`} name=${e} type=${n} value=${a} required
autocomplete=${o} autofocus=${r} autocapitalize="none"
spellcheck=${!1} minlength=${o==="new-password"?8:void 0} />
</div>`;async function bh(){let e=await ae({title:"Change the password",confirm:"Change it",body:i`
<p>All other logins of ${vn} end.</p>
<${kt} name="password" label="Password until now"
autocomplete="current-password" isFirst />
<${kt} name="new_password" label="New password" autocomplete="new-password" />`});if(e)try{await wa({user:vn,password:e.password,new_password:e.new_password})}catch(t){q(t,"Changing the password")}}var yh=()=>Mc().catch(e=>q(e,"Logging out")),Tu=()=>vn&&i`
<${Me} label=${`Login of ${vn}`} face=${vn} items=${[{label:"Change the password",run:bh},{label:"Log out",run:yh}]} />`;var wh=e=>location.assign(Vn(e,location.hash)),xh=e=>e.map(({id:t,name:n,self:o,connected:a})=>{let r=n&&e.filter(s=>s.name===n).length===1;return{label:_(n||D(t))+(r?"":` · ${D(t)}`)+(o?" (serves this page)":a?"":" (no contact)"),run:()=>wh(o?"":r?n:t)}});function Su(){let[e,t]=M([]),n=async()=>{try{t(xh((await y("GET",h.nodes())).items))}catch(a){q(a,"Reading the machines")}},o=_(U.value?.name||ke)||"this machine";return i`<${Me} label=${`${o}: show another machine`} face=${o} items=${e}
onOpen=${n} />`}function Cu(){if(!ke)return null;let e=_(U.value?.name||ke),t=He.value,n=t&&t.status>=400&&t.status<500,o=_(t?.message).replace(`${ke}: `,"").replace(/\.?$/,".");return i`
<div class=${`machine-mark ${t?"lost":""}`} role="status">
${t?i`<strong>${n?"":"No contact with "}${e}:</strong> ${o} ${t.hint}`:i`This is <strong>${e}</strong>, another machine.`}
${" "}<a href=${Vn("",location.hash)}>Back</a>
</div>`}var js=({name:e,names:t,tag:n,tags:o})=>e||t?.[0]||n||o?.[0]||"",V=e=>_(js(e))||D(e.hash);var Hs=6,_h=4,kh=32,Th=200,Pu=(e,t,n,o)=>e.filter(a=>(a.name??"").toLowerCase().includes(t)||a.id.startsWith(t)).slice(0,_h).map(a=>({href:`#/${n}/${a.id}`,kind:o,text:_(a.name)||D(a.id)})),ko=e=>e.then(t=>t.items,()=>[]),Mu=e=>({q:e,limit:Hs,sort:"added",order:"desc"});async function Sh(e){let t=e.toLowerCase(),[n,o,a]=await Promise.all([ko(y("GET",h.blobs(Mu(e)))),ko(y("GET",h.nodes())),ko(y("GET",h.docs({limit:1e3})))]);return[...n.map(r=>({href:`#/files/${r.hash}`,kind:"File",text:V(r)})),...Pu(o,t,"machines","Machine"),...Pu(a,t,"docs","Settings")]}async function Ch(e,t){let n=(await ko(y("GET",h.nodes()))).filter(r=>r.connected&&r.id!==U.value?.id).slice(0,kh),o=await Promise.all(n.map(async({id:r,name:s,self:l})=>(await ko(y("GET",h.blobsOf(r,Mu(e))))).map(c=>({hash:`#/files/${c.hash}`,text:V(c),kind:`File on ${_(s)||D(r)}`,at:l?"":r})))),a=new Set(t.map(r=>r.href));return o.flat().filter(({hash:r})=>!a.has(r)&&a.add(r)).slice(0,Hs).map(({hash:r,at:s,...l})=>({...l,href:Vn(s,r)}))}var Ph=({target:e})=>e instanceof HTMLElement&&(e.isContentEditable||["INPUT","TEXTAREA","SELECT"].includes(e.tagName));function Mh(e){S(()=>{let t=n=>{n.key!=="/"||n.ctrlKey||n.metaKey||Ph(n)||(n.preventDefault(),Gt(e.current,"input")[0]?.focus())};return addEventListener("keydown",t),()=>removeEventListener("keydown",t)},[])}function Eu(){let e=Se(null),t=Se(0),[n,o]=M(""),[a,r]=M(null);Mh(e);let s=()=>{t.current++,o(""),r(null)},l=B(m=>{let f=++t.current;o(m),m.trim()?setTimeout(async()=>{if(f!==t.current)return;let p=await Sh(m.trim());f===t.current&&r(p);let v=await Ch(m.trim(),p);f===t.current&&v.length&&r([...p,...v])},Th):r(null)});return i`
<form class="find" role="search" ref=${e} onSubmit=${m=>{m.preventDefault(),ln({q:n.trim(),state:""}),location.hash="#/files",s()}} onKeyDown=${m=>{let f=Gt(e.current,"input, a"),p={ArrowDown:1,ArrowUp:-1}[m.key];if(m.key==="Escape")s(),f[0].blur();else if(p&&a){m.preventDefault();let v=f.findIndex($=>$===document.activeElement);f[(v+p+f.length)%f.length].focus()}}}
onFocusOut=${m=>{m.relatedTarget instanceof Node&&e.current?.contains(m.relatedTarget)||r(null)}}>
<label class="offscreen" for="find">Search files, machines and settings</label>
<input id="find" type="search" autocomplete="off" placeholder="Search  /" value=${n}
onInput=${l} />
${a&&i`
<ul class="find-list" aria-label="Found">
${a.map(m=>i`
<li key=${m.href}><a href=${m.href} onClick=${s}>
<span class="find-text">${m.text}</span>
<span class="muted">${m.kind}</span></a></li>`)}
${!a.length&&i`<li class="muted">Nothing is called so.</li>`}
${a.length>=Hs&&i`<li class="muted">Enter lists all files.</li>`}
</ul>`}
</form>`}var Eh={waiting:["idle","Connecting"],live:["good","Live"],lost:["bad","No contact"]};function Oh(){let[e,t]=Eh[nt.value];return i`
<span class=${`pill ${e}`} role="status" title=${t}>
<span class="dot"></span><span class="pill-text">${t}</span></span>`}var Nh={auto:{next:"light",name:"as the system"},light:{next:"dark",name:"light"},dark:{next:"auto",name:"dark"}};function Ah(){let{next:e,name:t}=Nh[un.value],n=X.value==="bits",o=dn.value==="shown",a=[...Qr.map(r=>({label:r.title,run:()=>{location.hash=r.href}})),{label:"Speeds in bits",isOn:n,hasLine:!0,run:()=>{X.value=n?"bytes":"bits"}},{label:`Colours: ${t}`,run:()=>{un.value=e}},{label:"Show curl commands",isOn:o,run:()=>{dn.value=o?"hidden":"shown"}}];return i`<${Me} label="More pages and settings" icon="gear" items=${a} />`}function Dh(){let{page:e}=N.value;return i`
<nav class="pages" aria-label="Pages">
${da.map(t=>i`
<a key=${t.name} href=${t.href}
aria-current=${t.name===(e.of??e.name)?"page":void 0}>
${t.title}${t.more&&i`<span class="long"> ${t.more}</span>`}</a>`)}
</nav>`}var Lh=()=>!ke&&be.value>0&&i`
<div class="machine-mark lost" role="alert">
<strong>No contact with ${_(U.value?.name)||"the node"} since
${" "}${new Date(be.value).toLocaleTimeString()}.</strong>
${" "}What you see is from before. Is firnd still running? This page continues
automatically when it is back.
</div>`,Ou=()=>i`
<header class="top">
<h1 class="brand"><${Fa} /><span class="brand-name">Firn</span></h1>
<${Su} />
<${Dh} />
<span class="spring"></span>
<${Eu} />
<${Oh} />
<${Ah} />
<${Tu} />
</header>
<${Lh} />
<${Cu} />`,Nu=()=>i`
<div class="notices" role="status" aria-live="polite">
${cn.value.map(e=>i`
<div key=${e.id} class=${`notice ${e.kind}`}>
<div>
<p>${_(e.text)}</p>
${e.hint&&i`<p class="muted">${e.hint}</p>`}
</div>
<button type="button" class="button bare" aria-label="Dismiss"
onClick=${()=>ts(e.id)}><${se} name="close" /></button>
</div>`)}
</div>`;var zh=["get","post","put","patch","delete"];function qa(e,t){let n=/^#\/(.+)$/.exec(t?.$ref??"");if(!n)return t;let o=n[1].split("/").reduce((a,r)=>a?.[r],e);return{...qa(e,o),...t,$ref:void 0}}function Fh(e,t){let n=qa(e,t),o=qa(e,n.schema)??{};return{name:n.name,in:n.in,required:!!n.required,description:n.description??"",example:String(n.example??o.default??""),values:o.enum??[]}}function Rh(e){let t=e?.example??Object.values(e?.examples??{})[0]?.value;return t==null?"":JSON.stringify(t,null,2)}var Du=e=>Object.entries(e.paths).flatMap(([t,n])=>zh.filter(o=>n[o]).map(o=>{let a=n[o],r=qa(e,a.requestBody)?.content??{},s=r["application/json"]?"application/json":Object.keys(r)[0]??"";return{id:a.operationId,method:o.toUpperCase(),path:t,tag:a.tags?.[0]??"others",summary:a.summary??"",description:a.description??"",params:[...n.parameters??[],...a.parameters??[]].map(l=>Fh(e,l)),bodyType:s,bodyExample:s==="application/json"?Rh(r[s]):""}}));function Lu(e,t){let n=e.path.replace(/^\//,"").replace(/\{([^}]+)\}/g,(a,r)=>t[r]?t[r].split("/").map(encodeURIComponent).join("/"):a),o=new URLSearchParams(e.params.filter(a=>a.in==="query"&&t[a.name]).map(a=>[a.name,t[a.name]]));return String(o)?`${n}?${o}`:n}var Au=e=>`'${e.replaceAll("'","'\\''")}'`,qs={curl:({method:e,url:t,body:n})=>["curl",e==="GET"?"":`-X ${e}`,n&&`--json ${Au(n)}`,Au(t)].filter(Boolean).join(" "),Python:({method:e,url:t,body:n})=>["import json, urllib.request","","request = urllib.request.Request(",`    ${JSON.stringify(t)}, method=${JSON.stringify(e)},`,...n?['    headers={"Content-Type": "application/json"},',`    data=${JSON.stringify(n)}.encode(),`]:[],")","with urllib.request.urlopen(request) as answer:","    print(json.load(answer))"].join(`
`),JavaScript:({method:e,url:t,body:n})=>[`const answer = await fetch(${JSON.stringify(t)}, {`,`  method: ${JSON.stringify(e)},`,...n?["  headers: { 'Content-Type': 'application/json' },",`  body: ${JSON.stringify(n)},`]:[],"});","console.log(await answer.json());"].join(`
`)};var Gs=b(null),Ga=b(null);async function zu(){try{Gs.value=Du(await y("GET",h.openapi())),Ga.value=null}catch(e){Ga.value=O(e)}}var Bh=({of:e,value:t,onInput:n,id:o})=>i`
<div class="field">
<label for=${o}>${e.name}${e.required?"":" (optional)"}</label>
${e.values.length?i`
<select id=${o} value=${t} onChange=${B(n)}>
<option value=""></option>
${e.values.map(a=>i`<option key=${a} value=${a}>${a}</option>`)}</select>`:i`<input id=${o} type="text" autocomplete="off" spellcheck=${!1}
placeholder=${e.example} value=${t} onInput=${B(n)} />`}
${e.description&&i`<p class="muted small-print">${e.description}</p>`}
</div>`;function Ih({of:e}){let[t,n]=M({}),[o,a]=M(e.bodyExample),[r,s]=M("curl"),[l,c]=M(null),d=Lu(e,t),u=!d.includes("{"),m={method:e.method,url:new URL(d,location.href).href,body:o},f=qs[r](m);return i`
<form class="trial" onSubmit=${async v=>{v.preventDefault(),c(await Pl(e.method,d,o))}}>
${e.params.filter(v=>v.in!=="header").map(v=>i`
<${Bh} key=${v.name} of=${v} id=${`${e.id}-${v.name}`} value=${t[v.name]??""}
onInput=${$=>n({...t,[v.name]:$})} />`)}
${e.bodyType==="application/json"&&i`
<div class="field wide"><label for=${`${e.id}-body`}>Body</label>
<textarea id=${`${e.id}-body`} rows="6" spellcheck=${!1} value=${o}
onInput=${B(a)}></textarea></div>`}
<div class="wide code-box">
<div class="card-head"><div class="segments" role="group" aria-label="Language">
${Object.keys(qs).map(v=>i`
<button type="button" class="button small" key=${v} aria-pressed=${String(v===r)}
onClick=${()=>s(v)}>${v}</button>`)}</div>
<${I} text=${f} what="Request" />
<span class="spring"></span>
<button type="submit" class="button primary" disabled=${!u}>Try it</button></div>
<pre class="value">${f}</pre>
</div>
${l&&i`
<div class="wide" role="status"><p><span class=${`state ${l.status>0&&l.status<400?"good":"bad"}`}>${l.status||"No answer"}</span></p>
<pre class="value" tabindex="0" aria-label="Answer">${on(l.text)}</pre></div>`}
</form>`}function jh({of:e}){let[t,n]=M(!1);return i`
<li class="operation">
<button type="button" class="fold-button" aria-expanded=${String(t)}
onClick=${()=>n(!t)}><${se} name=${t?"down":"right"} />
<span class=${`method ${e.method.toLowerCase()}`}>${e.method}</span>
<code>${e.path}</code><span class="muted">${e.summary}</span></button>
${t&&i`
${e.description&&i`<p class="operation-text">${e.description}</p>`}
<${Ih} of=${e} />`}
</li>`}function Fu(){let[e,t]=M("");S(()=>{zu()},[]);let n=e.trim().toLowerCase(),o=(Gs.value??[]).filter(r=>`${r.method} ${r.path} ${r.summary} ${r.id}`.toLowerCase().includes(n)),a=[...new Set(o.map(r=>r.tag))];return i`
<main class="page" id="main" tabindex="-1">
<section class="card" aria-labelledby="api-title">
<div class="card-head">
<h2 id="api-title">API</h2>
<span class="spring"></span>
<label class="offscreen" for="api-search">Search operations</label>
<input id="api-search" class="search" type="search" autocomplete="off"
placeholder="Path or purpose" value=${e} onInput=${B(t)} />
<a class="button small" href=${h.openapi()} download="openapi.json">openapi.json</a>
</div>
${Ga.value&&i`<${F} problem=${Ga.value}
doing="Reading the description:" onRetry=${zu} />`}
${a.map(r=>i`
<section key=${r} aria-label=${r}><h3>${r}</h3>
<ul class="operations">${o.filter(s=>s.tag===r).map(s=>i`
<${jh} key=${s.id} of=${s} />`)}</ul></section>`)}
${Gs.value&&!o.length&&i`<p class="muted">Nothing is like that.</p>`}
</section>
</main>`}function Us({readers:e,expires:t}){return e?t?`Anyone with the ticket can download until ${new Date(t).toLocaleString("en-GB",{dateStyle:"medium",timeStyle:"short"})}.`:e==="anyone"?"Anyone with the ticket can download, without a time limit: this node is open to all nodes. See “firn help access”.":"This ticket opens nothing to non-members: your role may not share.":""}var Cn=(e,t)=>Us(e)+(e.expires?` To revoke it: firn access --withdraw ${t}`:"");var mt=e=>_(e.name)||D(e.id),Bu=({doc:e})=>i`
<p><strong>${mt(e)}</strong><br /><code class="wrap">${e.id}</code></p>`;async function Iu(e,t){try{let n=await gc(e,t);await ue(n.ticket,"Ticket",Cn(n,e.id))}catch(n){q(n,`Sharing ${mt(e)}`)}}var ju=e=>Iu(e,"read");async function Hu(e){await ae({title:"Let others write?",confirm:"Copy the ticket",body:i`<${Bu} doc=${e} />
<p>Everyone with this ticket can write into the document for good: the ticket
cannot be revoked.</p>`})&&await Iu(e,"write")}async function qu(e){if(await ae({title:"Remove this document from this node?",confirm:"Remove",danger:!0,body:i`<${Bu} doc=${e} />
<p>All its entries are deleted on this node. Other nodes keep theirs, and with a
ticket of one of them this node can join again.</p>`})){N.value.id===e.id&&We("docs");try{await hc(e),j(`${mt(e)} is removed`)}catch(n){q(n,`Removing ${mt(e)}`)}}}var Gu=e=>[{label:"Copy ticket to read",run:()=>ju(e)},...e.capability==="write"?[{label:"Copy ticket to write…",run:()=>Hu(e)}]:[],{label:"Copy id",run:()=>ue(e.id,"Document id")},{label:"Copy curl: entries",run:()=>ue(L("GET",h.docEntries(e.id)),"Curl command")},...e.shared?[]:[{label:"Remove…",danger:!0,run:()=>qu(e)}]],Hh=20,qh=({entry:e,list:t})=>i`
<p>An entry removes all longer keys that begin with its own key.
<strong class="file-name"> ${Ie(e)} </strong>would remove:</p>
<ul class="key-names">${t.map(n=>i`
<li><code class="wrap">${Ie(n)}</code></li>`)}</ul>
${t.length>=Hh&&i`<p>and perhaps more.</p>`}`;async function Uu(e,t,n){try{await n({})}catch(o){let a=O(o);if(a.code!=="doc_removes_keys")throw o;if(!await ae({title:"Other keys would be removed too",confirm:t,danger:!0,body:i`<${qh} entry=${e} list=${a.keys} />`}))return!1;await n({prefix:"true"})}return!0}var Wu=(e,t,n)=>Uu(e,"Write, and remove them",o=>Tc(e,t,{...n,...o}));async function Vu(e){if(await ae({title:"Delete this key?",confirm:"Delete",danger:!0,body:i`<p class="file-name"><strong>${Ie(e)}</strong></p>
<p>It is deleted on all nodes that have the document.</p>`}))try{await Uu(e,"Delete all of them",n=>Sc(e,n))&&j("The key is deleted")}catch(n){q(n,`Deleting ${Ie(e)}`)}}var Gh=({d:e})=>i`
<div class="action-row">
<button type="button" class="button small" onClick=${()=>ju(e)}>
Copy ticket to read</button>
${e.capability==="write"&&i`
<button type="button" class="button small" onClick=${()=>Hu(e)}>
Copy ticket to write…</button>`}
<${I} text=${L("GET",h.doc(e.id))} what="Curl command" label="curl" />
${!e.shared&&i`
<button type="button" class="button small" onClick=${()=>qu(e)}>Remove…</button>`}
</div>`;function Ku(){let e=Rt.value;return fn.value?i`<${F} problem=${fn.value}
doing="Reading the document:" onRetry=${bc} />
<p><a href=${R("docs")}>All documents</a></p>`:e?i`
<div class="card-head">
<h2 class="file-name" id="doc-title">${mt(e)}</h2>
${e.shared&&i`<span class="state">Cluster</span>`}
${e.capability==="read"&&i`<span class="state">Read only</span>`}
${e.syncing>0&&i`<span class="state busy">Syncing</span>`}
<span class="spring"></span>
<a class="button small" href=${R("docs")}>All documents</a>
</div>
<dl class="facts tight doc-facts">
<${k} name="Id"><${qe} text=${e.id} what="Document id" /></${k}>
<${k} name="Entries">${fe(e.entries)}</${k}>
<${k} name="Size"><span title=${W(e.bytes)}>${P(e.bytes)}</span></${k}>
<${k} name="Values not here yet">${fe(e.missing)}</${k}>
<${k} name="Neighbours">${fe(e.peers)}</${k}>
<${k} name="Last sync">${re(e.last_sync,J.value)}</${k}>
</dl>
<${Gh} d=${e} />`:i`<p class="muted">Reading…</p>`}var Uh=({p:e})=>e.syncing?i`<span class="state busy">Syncing</span>`:e.error?i`<span class="state bad">Failed</span>`:e.neighbor?i`<span class="state good" title="It is notified of changes at once">Live</span>`:i`<span class="state">Known</span>`,Wh=({p:e})=>i`
<tr data-id=${e.peer}>
<th scope="row"><a href=${R("peers",e.peer)} title=${e.peer}>
${_(Pe(e.peer))||D(e.peer)}</a></th>
<td><${Uh} p=${e} /></td>
<td class="num">${re(e.last_ok,J.value)}</td>
<td class="num" title=${`${P(e.bytes_in)} in ${fe(e.rounds)} messages`}>${fe(e.entries_in)}</td>
<td class="num" title=${P(e.bytes_out)}>${fe(e.entries_out)}</td>
<td class="num extra" title="Time from the write there to its arrival here">${e.lag_ms?Ce(e.lag_ms):"–"}</td>
</tr>
${(e.error||e.refused>0||e.conflicts>0)&&i`
<tr class="trouble"><td colspan="6">
${e.error&&i`<span class="transfer-error">${_(e.error)}</span> `}
${e.conflicts>0&&i`<span class="muted">${fe(e.conflicts)} older than what was here. </span>`}
${e.refused>0&&i`<span class="transfer-error">${fe(e.refused)} forged or malformed.</span>`}
</td></tr>`}`;function Vh(){let[e,t]=M(!1);return i`<button type="button" class="button small" disabled=${e}
onClick=${async()=>{t(!0);try{await wc()}catch(o){q(o,"Syncing")}t(!1)}}>${e?"Syncing…":"Sync now"}</button>`}var Ju=()=>i`
<section class="card sync-card" aria-labelledby="sync-title">
<div class="card-head">
<h2 id="sync-title">Sync</h2>
<span class="spring"></span>
<${I} text=${L("GET",h.docSync(N.value.id))}
what="Curl command" label="curl" />
<${Vh} />
</div>
${hn.value.length?i`
<table class="table dense">
<caption class="offscreen">Peers that have this document</caption>
<thead><tr><th scope="col">Peer</th><th scope="col">State</th>
<th scope="col" class="num">Last</th>
<th scope="col" class="num" title="Entries from it">In</th>
<th scope="col" class="num" title="Entries to it">Out</th>
<th scope="col" class="num extra">Lag</th></tr></thead>
<tbody>${hn.value.map(e=>i`<${Wh} key=${e.peer} p=${e} />`)}</tbody>
</table>`:i`
<p class="muted">This node knows no other node with this document. Another node
can join with a ticket.</p>`}
</section>`;async function Ws(e){try{return await xc({fetch:"everything",...gn.value,...e}),j("The policy is changed"),!0}catch(t){return q(O(t).code==="precondition_failed"?{message:"somebody else changed it meanwhile; it was read again"}:t,"Changing the policy"),!1}}var Ru=e=>e.key!=null||e.key_b64!=null?`the key ${Ie(e)}`:`keys that begin with ${Ie({key:e.prefix,key_b64:e.prefix_b64})}`,Kh=({rule:e,rest:t})=>i`
<li class="schedule-entry"><span class="file-name">${Ru(e)}</span>
<button type="button" class="button small" aria-label=${`Remove: ${Ru(e)}`}
onClick=${()=>Ws({except:t})}>Remove</button></li>`;function Jh({rules:e}){let[t,n]=M("prefix"),[o,a]=M("");return i`
<form class="rule-form" onSubmit=${async s=>{s.preventDefault(),o&&await Ws({except:[...e,{[t]:o}]})&&a("")}}>
<label class="offscreen" for="rule-kind">Except</label>
<select id="rule-kind" class="narrow" value=${t}
onChange=${B(n)}>
<option value="prefix">Keys that begin with</option>
<option value="key">The key</option></select>
<label class="offscreen" for="rule-text">Key</label>
<input id="rule-text" class="search" type="text" autocomplete="off"
spellcheck=${!1} placeholder="images/" value=${o}
onInput=${B(a)} />
<button type="submit" class="button small" disabled=${!o}>Add</button>
</form>`}function Xh(){let e=gn.value;if(uo.value&&!e)return i`<${F} problem=${uo.value}
doing="Reading the policy:" onRetry=${va} />`;if(!e)return i`<p class="muted">Reading…</p>`;let t=e.except??[];return i`
<div class="rule-form">
<label for="policy-fetch">Fetch</label>
<select id="policy-fetch" class="narrow" value=${e.fetch}
onChange=${B(n=>Ws({fetch:n==="nothing"?n:"everything"}))}>
<option value="everything">everything</option>
<option value="nothing">nothing</option></select>
<span>${t.length?"except":""}</span>
</div>
${t.length>0&&i`
<ul>${t.map(n=>i`<${Kh} key=${JSON.stringify(n)} rule=${n}
rest=${t.filter(o=>o!==n)} />`)}</ul>`}
<${Jh} rules=${t} />`}var Xu=()=>i`
<section class="card policy-card" aria-labelledby="policy-title">
<div class="card-head">
<h2 id="policy-title">Values kept here</h2>
<span class="spring"></span>
<${I} text=${L("GET",h.docPolicy(N.value.id))}
what="Curl command" label="curl" />
</div>
<${Xh} />
<p class="muted small-print">This node has all keys in any case, and fetches every
value that somebody reads here.</p>
</section>`;function Vs(e,t){return/\.json$/i.test(e)?"json":/\.ya?ml$/i.test(e)?"yaml":/^\s*[{[]/.test(t)?"json":""}var Yh=(e,t)=>`line ${e.slice(0,t).split(`
`).length}`;async function Yu(e,t){try{return t==="json"&&JSON.parse(e),t==="yaml"&&(await import("./yaml.js")).load(e),""}catch(n){let{message:o,mark:a,reason:r}=Object(n);if(a)return`line ${a.line+1}: ${r}`;let s=/position (\d+)/.exec(o)?.[1];return s?`${Yh(e,Number(s))}: ${o.replace(/ (in JSON )?at position .*/s,"")}`:String(o)}}var Qh=/("(?:[^"\\\n]|\\.)*")(\s*:)?|(-?\b\d+(?:\.\d+)?(?:[eE][-+]?\d+)?\b)|\b(true|false|null)\b/g,Zh=/^([ \t]*(?:- +)*)([^\s#:'"[{&*!|>%@`-][^:#\n]*|"[^"\n]*")(?=:(?:\s|$))|(#[^\n]*)|("(?:[^"\\\n]|\\.)*"|'[^'\n]*')|(?<=[:[,-] )(-?\d+(?:\.\d+)?)(?=\s*(?:$|[,\]#}]))|\b(true|false|null|yes|no)\b(?=\s*(?:$|[,\]#}]))/gm;function eg(e,t){let[n,o,a,r,s,l,c]=e;return t==="json"?o?[[a?"key":"text",o],["",a??""]]:[[r?"number":"word",n]]:a?[["",o],["key",a]]:[[r?"comment":s?"text":l?"number":c?"word":"",n]]}function Qu(e,t){if(!t)return[["",e]];let n=new RegExp(t==="json"?Qh:Zh),o=[],a=0;for(let r=n.exec(e);r;r=n.exec(e))o.push(["",e.slice(a,r.index)],...eg(r,t)),a=r.index+r[0].length,r[0]||n.lastIndex++;return[...o,["",e.slice(a)]].filter(([,r])=>r)}var tg=30;function ed({id:e}){let{isOwn:t,name:n,node:o}=vc(e);return t?i`<span title=${`Author ${e}`}>this node</span>`:i`<span title=${`Author ${e}`}>
${_(n)||i`<code>${(o??e).slice(0,10)}</code>`}</span>`}var ng={ArrowDown:1,ArrowUp:-1};function og(e){let t=ng[e.key];if(!t)return;let n=Gt(e.currentTarget,".key-name"),o=n[n.findIndex(a=>a===document.activeElement)+t];o&&(e.preventDefault(),o.focus())}var ag=({entry:e,isChosen:t,isFresh:n,isStop:o})=>i`
<tr class=${`${t?"selected":""} ${n?"fresh":""}`}
data-key=${Be(e)}>
<th scope="row"><button type="button" class="link-button key-name"
aria-pressed=${String(t)} tabindex=${o?0:-1}
onClick=${()=>tt(e)}>${Ie(e)}</button></th>
<td class="num" title=${W(e.size)}>${P(e.size)}
${!e.held&&i`<br /><span class="state warn">not here yet</span>`}</td>
<td class="num second">${re(e.timestamp,J.value)}</td>
<td class="extra"><${ed} id=${e.author} /></td>
</tr>`;function rg({list:e}){let t=Ol(et.value),n=El(e,et.value);if(t.length===1&&!n.length)return null;let o=a=>_(a.slice(a.lastIndexOf("/",a.length-2)+1));return i`
<nav class="folders" aria-label="Keys that begin alike">
${t.map(a=>i`
<button type="button" class="link-button" key=${a}
aria-current=${a===et.value?"true":void 0}
onClick=${()=>$a(a)}>${a?o(a):"All"}</button>`)}
${n.slice(0,tg).map(([a])=>i`
<button type="button" class="tag folder" key=${a}
onClick=${()=>$a(a)}>${o(a)}</button>`)}
</nav>`}var Zu=0,sg=B(e=>{clearTimeout(Zu),Zu=setTimeout(()=>$a(e),300)});function ig({list:e}){let t=Je.value,n=t?.hash?e.findIndex(o=>nn(t,o)):-1;return i`
<div class="table-box keys-box">
<table class="table keys">
<caption class="offscreen">Keys</caption>
<thead><tr><th scope="col">Key</th><th scope="col" class="num">Size</th>
<th scope="col" class="num second">Written</th>
<th scope="col" class="extra">By</th></tr></thead>
<tbody onKeyDown=${og}>${e.map((o,a)=>i`
<${ag} key=${Be(o)} entry=${o}
isChosen=${a===n} isStop=${a===Math.max(0,n)}
isFresh=${Ft.value.has(Be(o))} />`)}</tbody>
</table>
</div>`}function lg(){let e=Fe.items.value;return Fe.problem.value&&!e?i`<${F} problem=${Fe.problem.value}
doing="Reading the keys:" onRetry=${Fe.load} />`:e?i`
<${rg} list=${e} />
${e.length?i`<${ig} list=${e} />`:i`
<div class="empty"><p><strong>${et.value?"No key begins with this.":"This document is empty."}</strong></p></div>`}
<${Ra} list=${Fe} label="Pages of keys" />`:i`<p class="muted">Reading…</p>`}var td=()=>i`
<section class="card keys-card" aria-labelledby="keys-title">
<div class="card-head">
<h2 id="keys-title">Keys</h2>
<span class="spring"></span>
<label class="offscreen" for="key-prefix">Keys that begin with</label>
<input id="key-prefix" class="search" type="search" placeholder="Begins with…"
autocomplete="off" spellcheck=${!1} value=${et.value}
onInput=${sg} />
<${I} text=${L("GET",h.docEntries(N.value.id,{prefix:et.value}))}
what="Curl command" label="curl" />
${Rt.value?.capability==="write"&&i`
<button type="button" class="button small" onClick=${()=>tt({})}>New key</button>`}
</div>
<${lg} />
</section>`;function cg({bytes:e,total:t}){let n=Yn(e)??(t>e.length?Yn(ug(e)):null),o=n!=null&&t===e.length?Nl(n):null,a=[["Hex",()=>Al(e)]];return n!=null&&a.unshift(["Text",()=>on(n)]),o!=null&&a.unshift(["JSON",()=>on(o)]),a}function ug(e){let t=e.length;for(;t>0&&(e[t-1]&192)===128;)t--;return e.subarray(0,Math.max(0,t-1))}function nd(e,t){let[n,o]=M("");return S(()=>{let a=!0,r=Vs(e,t);return Yu(t,r).then(s=>{a&&o(s&&`This is not valid ${r.toUpperCase()}: ${s}.`)}),()=>{a=!1}},[e,t]),n}function dg({text:e,name:t}){return Qu(e,Vs(t,e)).map(([n,o])=>n?i`<span class=${`code-${n}`}>${o}</span>`:o)}function pg({v:e}){let[t,n]=M(""),o=cg(e),[a,r]=o.find(([d])=>d===t)??o[0],s=Je.value?.key??"",l=e.total===e.bytes.length,c=nd(s,a!=="Hex"&&l?Yn(e.bytes)??"":"{}");return i`
<div class="value-head">
<div class="segments" role="group" aria-label="Shown as">
${o.map(([d])=>i`
<button type="button" class="button small" key=${d}
aria-pressed=${String(d===a)} onClick=${()=>n(d)}>${d}</button>`)}
</div>
<span class="facts-line" title=${W(e.total)}>${P(e.total)}</span>
</div>
${c&&i`<p class="note"><span class="state warn">Check it</span> ${c}</p>`}
<pre class="value" tabindex="0" aria-label="Value">${a==="Hex"?r():i`<${dg} text=${r()} name=${s} />`}</pre>
${e.total>e.bytes.length&&i`
<p class="muted">The first ${P($s)} of ${P(e.total)}. Download it to
see the rest.</p>`}`}var fg=e=>(Ie(e).split("/").pop()??"").replace(/[^\w.-]+/g,"_").replace(/^\.+/,"")||"value",mg=({entry:e,mayWrite:t})=>i`
<div class="action-row">
${t&&i`
<button type="button" class="button small"
onClick=${()=>{$n.value=!0}}>Edit</button>
<button type="button" class="button small" onClick=${()=>Vu(e)}>Delete…</button>`}
<a class="button small" download=${fg(e)}
href=${h.docEntry(N.value.id,e)}>Download</a>
<${I} text=${L("GET",h.docEntry(N.value.id,e))}
what="Curl command" label="curl" />
</div>`;function hg({entry:e}){let t=mn.value;return t?.code==="doc_value_missing"?i`
<div class="note"><p><strong>This value is not here yet.</strong>${" "}
${P(e.size)}, <code title=${e.hash}>${D(e.hash??"")}</code></p></div>
<div class="action-row"><button type="button" class="button small"
onClick=${()=>Bt("30")}>Fetch it now</button></div>`:t?.code==="doc_key_not_found"?i`<p class="note"><strong>This key was deleted.</strong></p>`:t?i`<${F} problem=${t} doing="Reading the value:"
onRetry=${()=>Bt()} />`:xt.value?i`<${pg} v=${xt.value} />`:i`<p class="muted">Reading…</p>`}var gg=6e4;function $g(){let e=ba.value;if(e.length<2)return null;let t=Date.parse(e[0].timestamp)-Date.parse(e[1].timestamp)<gg,n=o=>{po.value=o,Bt()};return i`
<section aria-label="History">
<h3>History</h3>
${t&&e[0].hash!==e[1].hash&&i`
<p class="note"><span class="state warn">Conflict</span> Two machines wrote different values
within a minute. The newest one counts.</p>`}
<ol class="versions">${e.map((o,a)=>i`
<li key=${o.author}><${ed} id=${o.author} />
<span class="muted">${re(o.timestamp,J.value)}, ${P(o.size)}${a===0&&", counts"}</span>
<span class="spring"></span>
<button type="button" class="button small"
aria-pressed=${String((po.value||e[0].author)===o.author)}
onClick=${()=>n(o.author)}>Show</button></li>`)}</ol>
</section>`}function vg(e){tt(null),Gt(document.body,`[data-key="${Be(e)}"] .key-name`)[0]?.focus()}function od(){let e=Se(null),t=Je.value,n=t?.hash==null;return S(()=>{e.current?.scrollIntoView({block:"nearest"})},[t&&!n&&Be(t)]),t?i`
<section class="card value-card" ref=${e} aria-labelledby="value-title">
<div class="card-head">
<h2 class="file-name" id="value-title">${n?"New key":Ie(t)}</h2>
<span class="spring"></span>
<button type="button" class="button small" onClick=${()=>n?tt(null):vg(t)}>Close</button>
</div>
${$n.value?i`<${wg} key=${n?"":Ie(t)} entry=${t} isNew=${n} />`:i`
<${mg} entry=${t} mayWrite=${Rt.value?.capability==="write"} />
<${hg} entry=${t} />
<${$g} />`}
</section>`:null}function bg(e){if(!e||e.total>e.bytes.length)return null;let t=Yn(e.bytes);return t==null||/[\r\0]/.test(t)?null:t}var yg={message:"Somebody else has written this key meanwhile.",hint:"Copy your text, then leave this form to see the new value."};function wg({entry:e,isNew:t}){let[n]=M(xt.value),o=t?"":bg(n),[a,r]=M(""),[s,l]=M(o??""),[c,d]=M(null),[u,m]=M(null),[f,p]=M(!1),v=nd(t?a:e.key??"",s),$=({currentTarget:x})=>d(x.files?.[0]??null),g=()=>t?tt(null):($n.value=!1,Bt());return i`
<form class="value-form" onSubmit=${async x=>{x.preventDefault();let E=c??new TextEncoder().encode(s),T=t?{key:a}:e;if(t&&!a)return m({message:"The key is missing."});if(!(E instanceof File?E.size:E.length))return m({message:"A value has at least one byte."});p(!0),m(null);try{if(await Wu(T,E,t?{unless:"*"}:{version:n?.version}))return j("The value is written")}catch(H){let te=O(H);te.code!=="precondition_failed"?m(te):m(t?{message:"This key has a value already; choose it in the list."}:yg)}return p(!1)}} novalidate>
${t&&i`
<div class="field"><label for="new-key">Key</label>
<input id="new-key" type="text" autocomplete="off" spellcheck=${!1}
placeholder="config/name" value=${a}
onInput=${B(x=>{r(x),m(null)})} /></div>`}
${o==null?i`
<p class="note">This value is not a short text. You can replace it by a file.</p>`:!c&&i`
<div class="field"><label for="new-value">Value</label>
<textarea id="new-value" rows="12" spellcheck=${!1} value=${s}
onInput=${B(x=>{l(x),m(null)})}></textarea>
${s&&v&&i`<p class="muted" role="status">${v}</p>`}
${on(s)!==s&&i`<p class="muted">The text has characters
that are invisible or change the direction of writing.</p>`}</div>`}
${c&&i`<p class="note file-name">${Ie({key:c.name})}, ${P(c.size)}</p>`}
<div class="action-row">
<button type="submit" class="button primary" disabled=${f||o==null&&!c}>
${f?"Writing…":"Save"}</button>
<button type="button" class="button" onClick=${g}>Cancel</button>
<span class="button file-button">From a file…
<input type="file" aria-label="Value from a file"
onChange=${$} /></span>
</div>
<${Ge} error=${u} />
</form>`}var xg=({doc:e})=>i`
<tr data-id=${e.id}>
<th scope="row"><a href=${R("docs",e.id)}>${mt(e)}</a>
<span class="sub muted">${e.name&&i`<code>${D(e.id)}</code>`}
${e.shared&&i`<span title="All nodes of the cluster have it">cluster</span>`}
${e.capability==="read"&&i`<span>read only</span>`}</span></th>
<td class="num">${fe(e.entries)}</td>
<td class="num" title=${W(e.bytes)}>${P(e.bytes)}</td>
<td class="num second">${e.missing?i`
<span class="state warn">${fe(e.missing)}</span>`:"0"}</td>
<td class="num extra">${fe(e.peers)}</td>
<td class="extra">${e.syncing?i`<span class="state busy">Syncing</span>`:re(e.last_sync,J.value)}</td>
<td class="cell-menu"><${Me} label=${`More for ${mt(e)}`}
items=${Gu(e)} /></td>
</tr>`,_g=()=>i`
<div class="empty">
<p><strong>There is no document here yet.</strong></p>
<p>Create one above, or in a shell:</p>
<p><code>firn docs new notes</code></p>
</div>`;function kg(){let e=ds.value;return co.value&&!e?i`<${F} problem=${co.value}
doing="Reading the documents:" onRetry=${ha} />`:e?e.length?i`
<table class="table docs">
<caption class="offscreen">Documents</caption>
<thead><tr><th scope="col">Document</th><th scope="col" class="num">Entries</th>
<th scope="col" class="num">Size</th>
<th scope="col" class="num second" title="Values that are still to be fetched">Missing</th>
<th scope="col" class="num extra" title="Nodes that are notified of changes at once">Neighbours</th>
<th scope="col" class="extra">Last sync</th>
<th scope="col"><span class="offscreen">Actions</span></th></tr></thead>
<tbody>${e.map(t=>i`<${xg} key=${t.id} doc=${t} />`)}</tbody>
</table>
${ps.value&&i`<p class="muted">There are more documents. These are the
first ${fe(e.length)} by name.</p>`}`:i`<${_g} />`:i`<p class="muted">Reading…</p>`}function Tg(){let[e,t]=M({name:"",ticket:""}),[n,o]=M(null),[a,r]=M(!1),s=e.name.trim(),l=e.ticket.trim(),c=m=>B(f=>{t({...e,[m]:f}),o(null)}),d=async m=>{if(m.preventDefault(),!s&&!l)return o({message:"Give it a name, or paste a ticket."});r(!0);try{let f=await mc({name:s,ticket:l});j(`${mt(f)} is here`),We("docs",f.id)}catch(f){o(O(f))}return r(!1)},u=()=>ue(l?L("POST",h.docJoin(),{body:{ticket:l,name:s}}):L("POST",h.docs(),{body:{name:s||"NAME"}}),"Curl command");return i`
<form class="transfer-form" onSubmit=${d} novalidate>
<div class="field">
<label for="doc-name">Name on this node</label>
<input id="doc-name" type="text" autocomplete="off" placeholder="notes"
value=${e.name} onInput=${c("name")} />
</div>
<div class="field grow">
<label for="doc-ticket">Ticket, to join a document of another node</label>
<input id="doc-ticket" type="text" autocomplete="off" spellcheck=${!1}
placeholder="doc…" value=${e.ticket} onInput=${c("ticket")} />
</div>
<div class="form-actions">
<button type="submit" class="button primary" disabled=${a}>
${l?"Join":"Create"}</button>
<button type="button" class="button curl" onClick=${u}
title="Copy this request as a curl command">curl</button>
</div>
<${Ge} error=${n} />
</form>`}function Sg(){return S(fc,[]),i`
<main class="page" id="main" tabindex="-1">
<section class="card" aria-labelledby="docs-title">
<div class="card-head">
<h2 id="docs-title">Documents</h2>
<span class="spring"></span>
<${I} text=${L("GET",h.docs())} what="Curl command"
label="curl" />
</div>
<p class="muted">A document holds keys and values, as settings of a program. All machines
that joined it have all of it, and read and write it also while they are apart.</p>
<${Tg} />
<${kg} />
</section>
</main>`}function Cg(){return S(yc,[]),S(Pc,[]),S(Ve,[]),S(()=>{tt(null),$c()},[]),i`
<main class="page doc-page" id="main" tabindex="-1">
<section class="card doc-card" aria-label="The document"><${Ku} /></section>
<${od} />
<${td} />
<div class="side"><${Ju} /><${Xu} /></div>
</main>`}var ad=()=>N.value.id?i`<${Cg} key=${N.value.id} />`:i`<${Sg} />`;var To=e=>e.hash?V(e):"",rd=e=>_(e.name)||(e.id?D(e.id):""),Pg={blob_added:e=>`${To(e)} added, ${P(e.size)}`,blob_state:e=>`${To(e)} is ${e.state}`,blob_removed:e=>`${To(e)} removed`,tag:e=>`${e.name} ${e.hash?`names ${To(e)}`:"is gone"}`,transfer:e=>`${To(e)} ${e.state}`+(e.size?`, ${lt(e.bytes_done,e.size)} %`:"")+(e.error?`: ${e.error.detail}`:""),peer:e=>`${rd(e)}: ${e.news==="state"?e.state:e.news}`+(e.reason?`, ${e.reason}`:""),discovery:e=>`${e.source}: ${e.state}`+(e.error?`, ${e.error}`:""),doc:e=>`${rd(e)}: ${e.news.replace("_"," ")}`+(e.peer?`, ${_(Pe(e.peer))||D(e.peer)}`:"")+(e.error?`: ${e.error}`:""),p2p:e=>`the engine: ${e.state}`+(e.error?`, ${e.error}`:""),access:e=>`${_(Pe(e.peer))||D(e.peer)} may not read the ${e.kind} ${D(e.id)}`,task_error:e=>`${e.task}: ${e.text}`,reset:e=>`events were lost${e.reason?`: ${e.reason}`:""}`},Mg=e=>["reset","task_error"].includes(e.type)||e.data.state==="failed",Eg=e=>new Date(e).toLocaleTimeString(),Og=({e})=>i`
<li class="event" data-type=${e.type}>
<span class="num muted">${e.at?Eg(e.at):"before"}</span>
<span class=${`state ${Mg(e)?"bad":""}`}>${e.type}</span>
<details><summary>${_(Pg[e.type]?.(e.data)??"")}</summary>
<pre>${e.id?`id ${e.id}
`:""}${JSON.stringify(e.data,null,2)}</pre>
</details>
</li>`,Ng=()=>Ts.value.length?i`<ol class="events" aria-label="Events, newest first">
${Ts.value.map(e=>i`<${Og} key=${e.n} e=${e} />`)}</ol>`:i`<div class="empty"><p><strong>Nothing of this kind has happened yet.</strong></p>
<p>Events are shown as they come.</p></div>`,Ag=()=>L("GET",h.events({types:yn.value})).replace("curl ","curl -N ");function sd(){return S(()=>{jc()},[]),i`
<main class="page" id="main" tabindex="-1">
<section class="card" aria-labelledby="events-title">
<div class="card-head">
<h2 id="events-title">Events</h2>
<span class="spring"></span>
<label class="offscreen" for="event-type">Type</label>
<select id="event-type" class="narrow" value=${yn.value}
onChange=${B(e=>{yn.value=e})}>
<option value="">All types</option>
${xs.map(e=>i`<option key=${e} value=${e}>${e}</option>`)}
</select>
<button type="button" class="button small" aria-pressed=${String(wn.value)}
onClick=${()=>Bc(!wn.value)}>
${wn.value?"Go on":"Pause"}</button>
<button type="button" class="button small" onClick=${Ic}>Clear</button>
<${I} text=${Ag()} what="Curl command" label="curl" />
</div>
<${Ng} />
</section>
</main>`}async function ht(e,t){try{await t()}catch(n){q(n,e)}ve.changed(),_a()}var Ks=e=>e.format==="hash_seq"||Le(e)!=null,Ua=e=>Ks(e)&&!Le(e)?.only,Pn=e=>V({...e,name:e.names[0]??Le(e)?.name});function So(e){let t=Le(e),n=t?.only&&t.name||e.names[0]||t?.name||e.tags[0]?.split("/").at(-1);return Ua(e)?`${n||e.hash.slice(0,16)}.zip`:n||`${e.hash.slice(0,16)}.bin`}var Wa=e=>Ua(e)?h.collection(e.hash,{format:"zip"}):h.blob(Le(e)?.only||e.hash,{download:So(e)}),Js=e=>e.state==="complete"&&(!Ks(e)||Le(e)?.bytes!=null);function id(e,t){let n=document.createElement("a");n.href=e,n.download=t,n.click()}async function ld(e){let t=await yt(e);if(Js(e))return t;throw Object.assign(new Error(`${Pn(e)} has not arrived completely.`),{hint:"Wait for its transfer, or fetch it again."})}var cd=e=>ht("Downloading",async()=>{await ld(e),id(Wa(e),So(e))}),Co=e=>ht("Making the ticket",async()=>{await yt(e);let t=await Ss(e);await ue(t.ticket,"Ticket",Cn(t,e.hash))}),ud=e=>ht("Revoking",async()=>{await y("DELETE",h.share(e.hash)),j("The share is revoked")}),Va=e=>ht("Checking",async()=>{j(`Reading ${P(e.held_bytes)} from disk…`);let t=await y("POST",h.blobVerify(e.hash));t.ok?j(`${V(e)} is intact`):t.bad_bytes===0?j(`${P(t.missing_bytes)} of ${V(e)} are not here; the rest is intact`):q({message:`${P(t.bad_bytes)} are damaged on disk`,hint:"The damaged parts are no longer served. They are fetched again when a peer has them."},V(e))}),dd=e=>js(e).replace(/[\p{Cc}/]/gu,"_")||e.hash.slice(0,16),Dg=e=>i`
<ul class="chosen-list">${e.slice(0,8).map(t=>i`
<li key=${t.hash}>${Pn(t)}</li>`)}
${e.length>8&&i`<li class="muted">and ${e.length-8} more</li>`}</ul>`;async function Po(e){let[t]=e,n=e.length===1,o=await ae({title:n?"Tag this file":`Tag ${Z(e.length,"file")}`,confirm:"Set tag",body:i`
<p>A tag is a name that keeps the file from being deleted. ${n?"A tag that exists is moved to this file.":"Each file gets the name that you enter, a slash, and its own name."}</p>
<div class="field"><label for="tag-name">Name</label>
<input id="tag-name" name="name" type="text" required maxlength="200"
autocomplete="off" autofocus /></div>`});o&&await ht("Setting the tag",async()=>{if(n)await y("PUT",h.tag(o.name),{hash:t.hash,format:t.format});else for(let a of e)await y("PUT",h.tag(`${o.name}/${dd(a)}`),{hash:a.hash,format:a.format})})}async function pd(e){await ae({title:"Remove this tag?",confirm:"Remove tag",body:i`<p><span class="tag">${_(e)}</span> is removed; the file stays.</p>`})&&await ht("Removing the tag",async()=>{await y("DELETE",h.tag(e))})}var Lg=e=>Promise.all(e.map(t=>y("GET",h.blobStatus(t.hash)).then(async n=>(n.format==="hash_seq"&&await yt(n),n)).catch(()=>t)));async function Mo(e){let t=await Lg(e),n=t.reduce((r,s)=>r+(Le(s)?.bytes??s.held_bytes),0),o=t.flatMap(r=>r.tags);return await ae({title:t.length===1?"Delete this file?":`Delete ${Z(t.length,"file")}?`,confirm:"Delete",danger:!0,body:i`
${Dg(t)}
<p>${P(n)} are deleted on this machine. Other machines keep their copies.</p>
${o.length>0&&i`<p>Tags that go with it:
${o.slice(0,8).map(r=>i` <span class="tag">${_(r)}</span>`)}</p>`}`})?(t.some(r=>r.hash===ze("files"))&&We("files"),await ht("Deleting",async()=>{for(let r of t)await y("DELETE",h.blob(r.hash,r.tags.length?{force:"true"}:{}));j(t.length===1?`${V(t[0])} is deleted`:`${Z(t.length,"file")} are deleted`)}),!0):!1}async function Ut(e,t){let n;try{n=(await y("GET",h.nodes())).items.filter(r=>!r.self)}catch(r){return q(r,"Reading the machines")}if(!n.length)return q({message:"there is no other machine yet",hint:"Copy a ticket for somebody else, or add machines with “firn cluster invite”."},"Sending");let o=await ae({title:e.length===1?`Send ${V(e[0])} to`:`Send ${Z(e.length,"file")} to`,confirm:"Send",body:i`
<fieldset class="machine-choice"><legend class="offscreen">Machines</legend>
${n.map(r=>i`
<label class="check" key=${r.id}><input type="checkbox" name=${r.id}
disabled=${!r.connected} /><span>${_(r.name)||D(r.id)}
${!r.connected&&i` <span class="muted">does not answer</span>`}</span></label>`)}
</fieldset>`}),a=n.filter(r=>o?.[r.id]);if(a.length)return ht("Sending",async()=>{for(let{id:r}of a)for(let s of e)await y("POST",h.transfersOf(r),{hash:s.hash,peers:[U.value?.id??""],...Ks(s)&&{format:"hash_seq",keep:"collection"},...t&&{keep:t}});j(`${a.map(r=>_(r.name)||D(r.id)).join(", ")} ${a.length===1?"fetches":"fetch"} ${e.length===1?"it":"them"} now`)})}async function zg(e){return await ld(e)?(await Jl(e.hash)).map(t=>{let{kind:n,hash:o,mode:a,mtime:r,target:s,target_b64:l}=t;return{path:Kr(t),kind:n,hash:o,mode:a,mtime:r,target:s,target_b64:l}}):[{path:dd(e),hash:e.hash}]}function Fg(e,t){let n=e.lastIndexOf(".")>0?e.lastIndexOf("."):e.length,o=e;for(let a=2;t.has(o);a++)o=`${e.slice(0,n)} (${a})${e.slice(n)}`;return t.add(o),o}var fd=e=>ht("Making the archive",async()=>{let t=new Set,n=[];for(let a of e){let r=new Map;for(let s of await zg(a)){let[l,...c]=s.path.split("/");r.has(l)||r.set(l,Fg(l,t)),n.push({...s,path:["files",r.get(l),...c].join("/")})}}let{hash:o}=await y("POST",h.collections({keep:"cache"}),{entries:n});id(h.collection(o,{format:"zip"}),"files.zip")});var Rg=[.2,.375,.5555555555555556,.6666666666666666],Bg=(e,t)=>n=>{let o=4*e+n-4,a="*-04-39?2$%%$%%'$%''%'''%')(%'))%(++'(++'(+.'+-.',/3',33)-/5)-43).36)058*18<+37<+4:<,4:E,5<A-7>C/8@F/:EH/<EK0=FM1?IP2@KS3BNV4DPY5FS\\6HV_6IXb7K[e8N^i9Pam;Rdp<Tgt".charCodeAt(o)-35,r=o>8?a:1,s=t/r|0,l=t%r,c=r-l,d=o>8?s*Rg[n]+(e>5)&-2:a,u=s-d;return{t:c*u+l*u+l,o:[[c,u],[l,u+1]],l:d}};var Mn=e=>new Uint8Array(e),Xs=e=>{let t=new Error(`lean-qr error ${e}`);throw t.code=e,t},Ys=(e,t=e*e,n=Mn(t))=>({size:e,i:n,get:(o,a)=>o>=0&&o<e&&!!(1&n[a*e+o]),u(o,{on:a=[0,0,0],off:r=[0,0,0,0],pad:s=4,padX:l=s,padY:c=s}={}){let d=e+2*l,u=e+2*c,m=o.createImageData(d,u),f=new Uint32Array(m.data.buffer);m.data.set([...a,255]);let p=f[0];m.data.set([...r,255]);let v=f[0];for(let $=0;$<u;++$)for(let g=0;g<d;++g)f[$*d+g]=this.get(g-l,$-c)?p:v;return m},toCanvas(o,a){let r=o.getContext("2d"),s=this.u(r,a);o.width=s.width,o.height=s.height,r.putImageData(s,0,0)}}),Ig=[(e,t)=>1&(e^t),(e,t)=>1&t,e=>e%3,(e,t)=>(e+t)%3,(e,t)=>1&(e/3^t>>1),(e,t)=>(e&t&1)+e*t%3,(e,t)=>(e&t)+e*t%3&1,(e,t)=>(e^t)+e*t%3&1],Ka=Mn(511);for(let e=0,t=1;e<255;t=2*t^285*(t>127))Ka[Ka[t+255]=e++]=t;var hd=e=>Ka[e%255],gd=e=>Ka[e+255],jg=(e,t)=>{let n=Mn(e.length+t.length-1);for(let o=0;o<e.length;++o)for(let a=0;a<t.length;++a)n[o+a]^=hd(e[o]+t[a]);return n.map(gd)},Hg=(e,t)=>{let n=Mn(e.length+t.length-1);n.set(e,0);for(let o=0;o<e.length;++o)if(n[o]){let a=gd(n[o]);for(let r=0;r<t.length;++r)n[o+r]^=hd(t[r]+a)}return n.slice(e.length)},Qs=[[0],[0,0]];for(let e=1;e<30;++e)Qs.push(jg(Qs[e],[0,e]));var qg=(e,t)=>{let n=[[],[]],o=0,a=0;for(let[s,l]of t.o)for(let c=0;c<s;++c,o+=l){let d=e.slice(o,o+l);n[0].push(d),n[1].push(Hg(d,Qs[t.l])),a+=l+t.l}let r=Mn(a);a=0;for(let s of n)for(let l=0,c=-1;c<a;++l){c=a;for(let d of s)l<d.length&&(r[a++]=d[l])}return r},$d=(e,t,n)=>{let o=e<<=n;for(let a=134217728;a>>=1;)o&a&&(o^=t*(a>>n));return o|e},Gg=({size:e,i:t},n)=>{let o=(s,l,c,d)=>{for(;c-- >0;s+=e)t.fill(d,s,s+l)},a=(s,l,c)=>{for(let d=0;d++<3;c-=2)o(l*e+s-(c>>1)*(e+1),c,c,2|d)},r=2*((e-13)/(1+(n/7|0))/2+.75|0);if(n>1)for(let s=e-7;s>8;s-=r){for(let l=s;l>8;l-=r)a(s,l,5);s<e-7&&a(s,6,5)}if(n>6)for(let s=$d(n,7973,12),l=1;l<7;++l)for(let c=12;c-- >9;s>>=1)t[l*e-c]=2|1&s;o(7,2,9,2),o(e-8,8,9,2);for(let s=0;s<e;++s)t[6*e+s]=3^1&s;a(3,3,7),a(e-4,3,7);for(let s=0;s<e;++s)for(let l=s;l<e;++l)t[l*e+s]=t[s*e+l];t[(e-8)*e+8]=3},Ug=({size:e,i:t})=>{let n=[];for(let o=e-2,a=e,r=-1;o>=0;o-=2){for(o===5&&(o=4);a+=r,a!==-1&&a!==e;){let s=a*e+o;t[s+1]||n.push(s+1),t[s]||n.push(s)}r*=-1}return n},Wg=({i:e},t,n)=>t.forEach((o,a)=>e[o]=n[a>>3]>>(7&~a)&1),Vg=({size:e,i:t},n,o,a)=>{for(let s=0;s<e;++s)for(let l=0;l<e;++l){let c=s*e+l;t[c]^=!(n(l,s)||2&t[c])}let r=21522^$d((1^a)<<3|o,1335,10);for(let s=0;s++<8;r>>=1)t[(s-(s<7))*e+8]=1&r,t[9*e-s]=1&r;for(let s=8;--s,r;r>>=1)t[8*e+s-(s<7)]=1&r,t[(e-s)*e+8]=1&r},Kg=({size:e,i:t},n=0,o=0)=>{for(let a=0;a<e;++a){for(let r=0;r<2;++r)for(let s,l=0,c=0,d=2;l<e;++l){let u=1&t[r?a*e+l:l*e+a];o+=u,c=(c>>1|2098176)&(3047517^u-1),2049&c&&(n+=40),u^d&&(s=0),d=u,n+=++s===5?3:s>5}if(a)for(let r=e+a,s=5*t[a-1]^t[a];r<e*e;r+=e){let l=5*t[r-1]^t[r];n+=3*!(1&(s|l)|4&(s^l)),s=l}}return n+10*(10*Math.abs(o/(e*e)-1)|0)},md=[],vd=(e=Xs(1),{minCorrectionLevel:t=0,minVersion:n=1}={})=>{typeof e!="string"&&Xs(5),e=new TextEncoder().encode(e);let o=Mn(2957);o.set([113,164,e.length>>8]);for(let a=n;a<41;++a){let r=md[a];r||(md[a]=r=Ys(4*a+17),Gg(r,a),r.p=Ug(r));let s=Bg(a,r.p.length>>3)(t);if(s.t>=3+(a>9)+e.length){let l=a>9?3:2;for(o[l++]=e.length,o.set(e,l),l+=e.length-1;l<2954;o.set([236,17],l+=2));let c=Ys(r.size,r.i);return Wg(c,r.p,qg(o,s)),Ig.map((d,u)=>{let m=Ys(c.size,c.i);return Vg(m,d,u,t),m.s=Kg(m),m}).sort((d,u)=>d.s-u.s)[0]}}Xs(4)};function En({label:e,closeHref:t,children:n}){let o=Se(null);return S(()=>{let a=document.activeElement;o.current?.focus();let r=s=>{s.key==="Escape"&&!document.querySelector("dialog[open], .menu-list")&&(location.hash=t)};return addEventListener("keydown",r),()=>{removeEventListener("keydown",r),a instanceof HTMLElement&&a.isConnected&&a.focus()}},[]),i`
<aside class="drawer" ref=${o} tabindex="-1" aria-label=${e}>
<a class="button bare drawer-close" href=${t} aria-label="Close">
<${se} name="close" /></a>
${n}
</aside>`}var Zs=4;function Jg({text:e}){let t=vd(e),n="";for(let a=0;a<t.size;a++)for(let r=0;r<t.size;r++)t.get(r,a)&&(n+=`M${r} ${a}h1v1h-1z`);let o=t.size+2*Zs;return i`
<svg class="qr" viewBox=${`${-Zs} ${-Zs} ${o} ${o}`} role="img"
aria-label="The ticket as a QR code"><path d=${n} /></svg>`}function Xg({file:e}){let t=xa.value;return i`
<section aria-labelledby="share-title">
<h3 id="share-title">Share</h3>
${t?.expires||t?.readers==="anyone"?i`
<p class="muted">${ke?Cn(t,e.hash):Us(t)}</p>
<${qe} text=${t.ticket} what="Ticket" />
<details><summary>As a QR code</summary><${Jg} text=${t.ticket} /></details>
${t.expires&&!ke&&i`
<p><button type="button" class="button small" onClick=${()=>ud(e)}>Revoke</button></p>`}`:i`
<p class="muted">A share lets anyone with its ticket download this file for a week.</p>
<p><button type="button" class="button small" onClick=${()=>Co(e)}>Share</button></p>`}
</section>`}var Yg=()=>i`
<section aria-labelledby="holders-title">
<h3 id="holders-title">Also on</h3>
${It.value?It.value.length?i`<ul class="holder-list">${It.value.map(e=>i`
<li key=${e.peer}><a href=${R("machines",e.peer)}>
${_(Pe(e.peer))||D(e.peer)}</a>
${e.state==="partial"&&i` <span class="muted">${P(e.held_bytes)} of it</span>`}
</li>`)}</ul>`:i`<p class="muted">No other machine has it.</p>`:i`<p class="muted">Asking…</p>`}
</section>`,Qg=({file:e})=>i`
<section aria-labelledby="tags-title">
<h3 id="tags-title">Tags</h3>
<span class="tags">
${e.tags.map(t=>i`
<span class="tag" key=${t}><span class="tag-text" title=${_(t)}>${_(t)}</span>
<button type="button" class="tag-remove" aria-label=${`Remove tag ${_(t)}`}
title="Remove this tag" onClick=${()=>pd(t)}><${se} name="close" /></button>
</span>`)}
<button type="button" class="button small" onClick=${()=>Po([e])}>Add a tag…</button>
</span>
</section>`;function Zg({file:e}){let t=e.state==="complete",n=Le(e),o=n?n.bytes:e.size;return i`
<h2 class="file-name">${Pn(e)}</h2>
<div class="action-row">
${Js(e)&&i`<a class="button small" download=${So(e)}
href=${Wa(e)}>Download</a>`}
<button type="button" class="button small" onClick=${()=>Ut([e])}>Send to…</button>
<button type="button" class="button small" onClick=${()=>Va(e)}>Verify</button>
<button type="button" class="button small" onClick=${()=>Mo([e])}>Delete…</button>
<${I} text=${L("GET",Wa(e),{output:So(e)})}
what="Curl command" label="curl" />
</div>
<dl class="facts tight">
<${k} name="Hash"><${qe} text=${e.hash} what="Hash" /></${k}>
<${k} name="Size">${n?.bytes===null?"Some files have not arrived.":i`<span title=${W(o)}>${P(o)}</span>`}
${!t&&i` <span class="muted">${P(e.held_bytes)} are here</span>`}</${k}>
<${k} name="Added">${re(e.added,J.value)}</${k}>
${e.names.length>1&&i`
<${k} name="Names">${e.names.map(a=>i`<div>${_(a)}</div>`)}</${k}>`}
</dl>
<${Qg} file=${e} />
<${Yg} />
${t&&i`<${Xg} file=${e} />`}`}function bd(){S(qc,[N.value.id]);let e=ho.value?.hash===N.value.id?ho.value:null;return i`
<${En} label="The chosen file" closeHref=${R("files")}>
${xn.value?i`<${F} problem=${xn.value}
doing="Reading the file:" onRetry=${Hc} />`:e?i`<${Zg} file=${e} />`:i`<p class="muted">Reading…</p>`}
</${En}>`}var ei=()=>i`
<nav class="segments" aria-label="Files or images">
${[["files","Files"],["images","Images"]].map(([e,t])=>i`
<a class="button small" key=${e} href=${R(e)}
aria-current=${e===N.value.page.name?"true":void 0}>${t}</a>`)}
</nav>`,e$=e=>[...e.state==="complete"?[{label:"Share: copy a ticket",run:()=>Co(e)}]:[],{label:"Send to…",run:()=>Ut([e])},...e.state==="complete"?[{label:"Download",run:()=>cd(e)}]:[],{label:"Tag…",run:()=>Po([e])},{label:"Verify",run:()=>Va(e)},{label:"Delete…",danger:!0,run:()=>Mo([e])}];function t$({blob:e}){let t=Jr.value.get(e.hash),n=jt.value?.length??0;if(!t||n<2)return null;let o=new Set((jt.value??[]).map(s=>s.id)),a=e.state==="complete"?1:0,r=a+t.filter(s=>o.has(s)).length;return i`<span class=${r===1&&a?"muted":""}>on ${r} of ${n}</span>`}function n$({blob:e}){let t=Le(e),n=t?t.bytes:e.size;if(e.state==="complete"&&(Ua(e)||n==null))return i`<span class="muted">${t?.bytes===null?"incomplete":"folder"}</span>`;if(e.state==="complete")return i`<span title=${W(n)}>${P(n)}</span>`;let o=Bl(e),a=lt(o,e.size);return i`
<span class="partial" title=${`${W(o)} are here`}>
<span>${a==null?"a part":`${a} % here`}</span>
<${ft} percent=${a??0} label=${`Here of ${V(e)}`} /></span>`}function o$({blob:e}){let t=sn.value.has(e.hash),n=_(Il(e))||Pn(e),o=()=>ua([e],!t);return i`
<tr class=${`blob ${N.value.id===e.hash?"selected":""}`} data-hash=${e.hash}>
<td class="cell-tick"><input type="checkbox" aria-label=${`Choose ${n}`}
checked=${t} onChange=${o} /></td>
<th scope="row"><a class="file-link" href=${R("files",e.hash)} title=${n}>${n}</a>
<code class="hash" title=${e.hash}>${D(e.hash)}</code></th>
<td class="num">${i`<${n$} blob=${e} />`}</td>
<td class="second"><${t$} blob=${e} /></td>
<td class="num extra">${re(e.added,J.value)}</td>
<td class="cell-actions">
${e.state==="complete"&&i`
<button type="button" class="button small" title="Open this file to others and copy its ticket"
onClick=${()=>Co(e)}>Share</button>`}
<${Me} label=${`More for ${n}`} items=${e$(e)} /></td>
</tr>`}var yd=0,a$=B(e=>{clearTimeout(yd),yd=setTimeout(()=>ln({q:e.trim()}),300)}),r$=()=>i`
<div class="filters" role="search" aria-label="Files shown">
<label class="offscreen" for="filter-text">Part of a name, tag or hash</label>
<input id="filter-text" type="search" placeholder="Part of a name"
autocomplete="off" value=${wt.value.q} onInput=${a$} />
<label class="offscreen" for="filter-state">State</label>
<select id="filter-state" value=${wt.value.state}
onChange=${B(e=>ln({state:e}))}>
<option value="">All files</option>
<option value="complete">Whole ones</option>
<option value="partial">Parts</option>
</select>
</div>`;function s$(){let e=[...sn.value.values()];if(!e.length)return null;let t=()=>ua(e,!1),n=async()=>{await Mo(e)&&t()};return i`
<div class="bulk" role="toolbar" aria-label="With the chosen files">
<strong>${Z(e.length,"file")}</strong>
<button type="button" class="button small" onClick=${()=>Ut(e)}>Send to…</button>
<button type="button" class="button small" onClick=${()=>Po(e)}>Tag…</button>
<button type="button" class="button small" onClick=${()=>fd(e)}>
Download as an archive</button>
<button type="button" class="button small" onClick=${n}>Delete…</button>
<span class="spring"></span>
<button type="button" class="button small" onClick=${t}>Choose none</button>
</div>`}function i$(){return Xl.value?i`
<div class="empty">
<p><strong>No file is like that.</strong></p>
<button type="button" class="button small"
onClick=${()=>ln({state:"",q:""})}>Show all</button>
</div>`:i`
<div class="empty">
<p><strong>There is no file here yet.</strong></p>
<p>Drop files or folders anywhere on this page, press “Add files”, or type in a
shell:</p>
<p><code>firn add FILE</code></p>
</div>`}function l$(){let e=ve.items.value;if(ve.problem.value&&!e)return i`<${F} problem=${ve.problem.value}
doing="Reading the files:" onRetry=${ve.load} />`;if(!e)return i`<p class="muted">Reading…</p>`;if(!e.length)return i`<${i$} />`;let t=e.every(o=>sn.value.has(o.hash)),n={sorting:rn.value,onSort:Yl};return i`
<table class="table files">
<caption class="offscreen">Files</caption>
<thead><tr>
<th scope="col" class="cell-tick"><input type="checkbox" aria-label="Choose all of this page"
checked=${t} onChange=${()=>ua(e,!t)} /></th>
<${ye} name="name" label="Name" ...${n} />
<${ye} name="size" label="Size" className="num cell-size" ...${n} />
<th scope="col" class="second cell-machines">Machines</th>
<${ye} name="added" label="Added" className="num extra cell-when" ...${n} />
<th scope="col" class="cell-actions"><span class="offscreen">Actions</span></th></tr></thead>
<tbody>${e.map(o=>i`<${o$} key=${o.hash} blob=${o} />`)}</tbody>
</table>
<${Ra} list=${ve} label="Pages of files" />`}var c$=()=>{let e=pt.value,t=e?e.by.kept.blobs+e.by.cache.blobs+e.by.partial.blobs:0;return e&&i`
<p class="muted totals-line">${Z(t,"file")}, ${P(e.used)}${" · "}
${P(e.free)} free${e.by.cache.bytes>0&&` · ${P(e.by.cache.bytes)} are by-products, deleted when room is needed`}</p>`};function wd(){return S(tc,[]),S(Zl,[]),S(Ta,[]),S(Ve,[]),S(kn,[]),i`
<main class="page files-page" id="main" tabindex="-1">
<section class="card" aria-labelledby="files-title">
<div class="card-head">
<h2 class="offscreen" id="files-title">Files</h2>
<${ei} />
<${r$} />
<span class="spring"></span>
<${I} text=${L("GET",h.blobs())} what="Curl command" label="curl" />
<${ja} />
</div>
<${Ha} />
<${s$} />
<${l$} />
<${c$} />
</section>
${N.value.id&&i`<${bd} key=${N.value.id} />`}
</main>`}var u$=1e3,ti=b(null),_d=b(!1),Ja=b(null),Xa=b(""),Eo=b(new Map),On=e=>`${e.name}/${e.version}`;async function d$(){try{let e=await y("GET",h.images({limit:u$,q:Xa.value}));ti.value=e.items,_d.value=e.next!=null,Ja.value=null}catch(e){Ja.value=O(e)}}var Ya=K(d$,5e3);async function kd(e){let t=await Promise.all(e.map(o=>y("GET",h.placement(o.name,o.version)).then(a=>[On(o),a],()=>null))),n=new Map(Eo.value);for(let o of t)o&&n.set(...o);Eo.value=n}async function ni(e,t){try{await t()}catch(n){q(n,e)}Ya.now()}async function p$(e){let t=Eo.value.get(On(e)),n=await ae({title:`Copies of ${e.name} ${e.version}`,confirm:"Save",body:i`
<p>Machines choose among themselves who keeps a copy, and replace one that is gone for ten
minutes.</p>
<div class="field"><label for="copies">How many, or “all”</label>
<input id="copies" name="copies" type="text" inputmode="numeric" autocomplete="off"
placeholder="as many as there are" value=${t?.replicas??""} autofocus /></div>
<div class="field"><label for="copies-site">Only on machines with the label</label>
<input id="copies-site" name="where" type="text" autocomplete="off"
placeholder="any, or site=berlin"
value=${Object.entries(t?.where??{}).map(r=>r.join("=")).join(", ")} /></div>`});if(!n)return;let o=h.placement(e.name,e.version),a=n.copies.trim();await ni("Changing the copies",async()=>{if(!a)return y("DELETE",o);let r=Object.fromEntries(n.where.split(",").filter(s=>s.includes("=")).map(s=>[s.slice(0,s.indexOf("=")).trim(),s.slice(s.indexOf("=")+1).trim()]));return y("PUT",o,{replicas:a==="all"?"all":Number(a),where:Object.keys(r).length?r:null})}),await kd([e])}async function f$(e){let t=await ae({title:`${e.name} ${e.version} becomes`,confirm:"Save",body:i`
<p>A channel is a name that moves from version to version.</p>
<div class="field"><label for="channel">Channel</label>
<input id="channel" name="channel" type="text" required autocomplete="off"
placeholder="stable" autofocus /></div>`});t&&await ni("Changing the channel",()=>y("PUT",h.image(e.name,t.channel.trim()),{version:e.version}))}async function m$(e){let t=await y("GET",h.image(e.name,e.version)).then(o=>(o.readers??[]).filter(a=>a.hash===e.hash),()=>[]);await ae({title:`Delete ${e.name} ${e.version}?`,confirm:"Delete",danger:!0,body:i`<p>It disappears from the list of all machines. They delete the file when they need
room.</p>
${t.length>0&&i`<p><strong>This version may be in use.</strong> A VM or another
program read it in the last day on ${t.map(o=>_(o.name??"")||D(o.node)).join(", ")}. Its disk
stays readable until a day after the latest read.</p>`}`})&&await ni("Deleting",async()=>{await y("DELETE",h.image(e.name,e.version,{hash:e.conflict?e.hash:null})),j(`${e.name} ${e.version} is deleted`)})}var h$=e=>[{label:"Copies…",run:()=>p$(e)},{label:"Prefetch on…",run:()=>Ut([{...e,format:"raw",names:[On(e)]}],"cache")},{label:"Channel…",run:()=>f$(e)},{label:"Copy the address of the disk",run:()=>ue(new URL(h.imageDisk(e.name,e.version,e.hash),location.href).href,"Address")},{label:"Delete…",danger:!0,run:()=>m$(e)}],g$={kept:["●","has a copy"],wanted:["◐","is chosen for one"],surplus:["○","has one more than needed"],none:["","has none"]};function $$({versions:e}){S(()=>{kd(e)},[ti.value]);let t=new Map;for(let o of e)for(let a of Eo.value.get(On(o))?.items??[])t.set(a.node,_(a.name)||D(a.node));let n=[...t].sort((o,a)=>o[1]<a[1]?-1:1);return i`
<div class="matrix-box" tabindex="0" role="region" aria-label="Copies on each machine">
<table class="table matrix">
<thead><tr><th scope="col">Version</th><th scope="col" class="num">Size</th>
<th scope="col" class="num">Copies</th>
${n.map(([o,a])=>i`<th scope="col" key=${o} class="matrix-name">
<a href=${R("machines",o)}>${a}</a></th>`)}
<th scope="col"><span class="offscreen">Actions</span></th></tr></thead>
<tbody>${e.map(o=>{let a=Eo.value.get(On(o)),r=(a?.items??[]).filter(s=>s.connected&&/kept|surplus/.test(s.state)).length;return i`
<tr key=${o.hash+o.version}>
<th scope="row"><a href=${R("files",o.hash)}>${o.version}</a>
${o.channels.map(s=>i` <span class="state busy">${s}</span>`)}
${o.conflict&&i` <span class="state bad" title="Two machines added this version with different content">conflict</span>`}
<span class="sub muted">${re(o.added,J.value)}</span></th>
<td class="num" title=${W(o.size)}>${P(o.size)}</td>
<td class="num">${r}${a?.replicas!=null&&` of ${a.wanted}`}</td>
${n.map(([s,l])=>{let c=a?.items.find(m=>m.node===s),[d,u]=c&&c.state!=="none"&&!c.connected?["×","is offline"]:g$[c?.state??"none"];return i`<td key=${s} class="matrix-cell" title=${`${l}: ${c?.reason??u}`}>
<span aria-hidden="true">${d}</span>
<span class="offscreen">${u}</span></td>`})}
<td class="cell-menu"><${Me} label=${`More for ${On(o)}`} items=${h$(o)} /></td>
</tr>`})}</tbody>
</table>
</div>`}function v$({name:e,versions:t,isFirst:n}){let[o,a]=M(n),r=t[t.length-1];return i`
<li class="image">
<button type="button" class="fold-button" aria-expanded=${String(o)}
onClick=${()=>a(!o)}>
<${se} name=${o?"down":"right"} /><strong class="cut">${e}</strong>
<span class="muted">${Z(t.length,"version")}, latest: ${r.version}${r.os&&` · ${r.os}`}${r.arch&&` ${r.arch}`} · ${r.format}</span></button>
${r.description&&i`<p class="muted">${_(r.description)}</p>`}
${o&&i`<${$$} versions=${[...t].reverse()} />`}
</li>`}var xd=0,b$=B(e=>{clearTimeout(xd),Xa.value=e.trim(),xd=setTimeout(Ya.now,300)});function y$(){let e=ti.value;if(Ja.value&&!e)return i`<${F} problem=${Ja.value} doing="Reading the images:"
onRetry=${Ya.now} />`;if(!e)return i`<p class="muted">Reading…</p>`;if(!e.length)return i`
<div class="empty">
<p><strong>${Xa.value?"No image is like that.":"There is no image yet."}</strong></p>
<p>An image is a file with versions that many machines need, such as the disk of a virtual
machine. They start from it before it has arrived.</p>
<p><code>firn images add debian:12 disk.qcow2</code></p>
</div>`;let t=new Map;for(let n of e)t.set(n.name,[...t.get(n.name)??[],n]);return i`
<ul class="images">${[...t].map(([n,o],a)=>i`
<${v$} key=${n} name=${n} versions=${o} isFirst=${a===0} />`)}</ul>
${_d.value&&i`<p class="muted">There are more. Search by a part of the name.</p>`}`}function Td(){return S(Ya.watch,[]),i`
<main class="page" id="main" tabindex="-1">
<section class="card" aria-labelledby="images-title">
<div class="card-head">
<h2 class="offscreen" id="images-title">Images</h2>
<${ei} />
<div class="filters"><label class="offscreen" for="image-text">Part of a name</label>
<input id="image-text" type="search" placeholder="Part of a name" autocomplete="off"
value=${Xa.value} onInput=${b$} /></div>
<span class="spring"></span>
<${I} text=${L("GET",h.images())} what="Curl command" label="curl" />
</div>
<${y$} />
</section>
</main>`}var w$=/^(\d+(?:[.,]\d+)?)\s*([kKmMgG]?)(i?)(B|bit)(?:\/s|ps)?$/,x$={"":1,k:1e3,m:1e6,g:1e9},_$={"":1,k:2**10,m:2**20,g:2**30},k$=2**34,Tt="A speed is written like 10 MB/s or 80 Mbit/s; leave the field empty for no limit.";function at(e){let t=e.trim();if(/^(none|0)?$/i.test(t))return 0;let n=w$.exec(t);if(!n)return null;let[,o,a,r,s]=n,l=(r?_$:x$)[a.toLowerCase()],c=Math.round(Number(o.replace(",","."))*l/(s==="bit"?8:1));return c>0&&c<=k$?c:null}var T$={bytes:[[1e9,"GB"],[2**30,"GiB"],[1e6,"MB"],[2**20,"MiB"],[1e3,"kB"],[2**10,"KiB"],[1,"B"]],bits:[[125e6,"Gbit"],[125e3,"Mbit"],[125,"kbit"],[1/8,"bit"]]};function Kt(e,t){if(!e)return"";let[n,o]=T$[t?"bits":"bytes"].find(([a])=>e>=a&&Number.isInteger(e/a*1e3))??[1,"B"];return`${e/n} ${o}/s`}var Wt=(e,t)=>e?`at most ${Kt(e,t)}`:"as fast as it can",Vt=["mon","tue","wed","thu","fri","sat","sun"],Oo={mon:"Mon",tue:"Tue",wed:"Wed",thu:"Thu",fri:"Fri",sat:"Sat",sun:"Sun"};function S$(e){let t=Vt.filter(a=>!e||e.includes(a));if(t.length===7)return"Every day";if(t.join()==="sat,sun")return"Sat and Sun";let n=[];for(let a of t){let r=n.at(-1);r&&Vt.indexOf(r[r.length-1])===Vt.indexOf(a)-1?r.push(a):n.push([a])}let o=n.flatMap(a=>a.length>2?[`${Oo[a[0]]} to ${Oo[a[a.length-1]]}`]:a.map(r=>Oo[r]));return o.length<2?o.join(""):`${o.slice(0,-1).join(", ")} and ${o.at(-1)}`}function C$({from:e,to:t}){return e===t||e==="00:00"&&t==="24:00"?e==="00:00"?"all day":`from ${e} for a day`:t==="00:00"||t==="24:00"?`${e} to midnight`:`${e} to ${t}${t<e?" of the next day":""}`}var Nn=e=>`${S$(e.days)}, ${C$(e)}`;function Qa(e,t){let n=e.upload_bytes_per_s??0,o=e.download_bytes_per_s??0;return n===o?`sends and receives ${n?`${Wt(n,t)} each`:Wt(0)}`:`sends ${Wt(n,t)}, receives ${Wt(o,t)}`}var Jt=b(null),No=b(null);async function P$(){try{Jt.value=await y("GET",h.limits()),No.value=null}catch(e){No.value=O(e)}}var Sd=K(P$,5e3),ai=Sd.now,Za=Sd.watch;async function ri(e){Jt.value=await y("PATCH",h.limits(),e)}var St=b(null),Ao=b(null),oi="";async function er(){try{let e=await tn("GET",h.schedules());oi=e.version,St.value=e.json.items,Ao.value=null}catch(e){Ao.value=O(e)}}async function Cd(e){try{let t=await tn("PUT",h.schedules(),{items:e},oi);oi=t.version,St.value=t.json.items}catch(t){throw O(t).code==="precondition_failed"&&await er(),t}ai()}var An="upload_bytes_per_s",Dn="download_bytes_per_s",tr=e=>({name:`Priority ${e}`,id:`per_priority.${e}.`,rates:t=>t.per_priority[e],put(t,n){let o=t.per_priority??={};o[e]={...o[e],...n}}}),Ed=[{name:"The whole node",id:"",rates:e=>e,put:(e,t)=>{Object.assign(e,t)}},{name:"Each peer",id:"per_peer.",rates:e=>e.per_peer,put:(e,t)=>{e.per_peer={...e.per_peer,...t}}},tr("critical"),tr("high"),tr("normal"),tr("low")];function M$(e,t,n){let o={};for(let a of Ed)for(let r of[An,Dn]){let s=t[a.id+r];if(s==null)continue;let l=at(s);if(l==null)return{patch:{},wrong:a.id+r};l!==a.rates(e)[r]&&a.put(o,{[r]:l})}return n!=null&&n!==e.exempt_local&&(o.exempt_local=n),{patch:o,wrong:""}}function E$(){let e=Jt.value;if(!e)return null;let t=X.value==="bits",n=e.now[An]!==e[An]||e.now[Dn]!==e[Dn];return i`
<p class="note limits-now" role="status">
<strong>Now</strong> this node sends <b>${Wt(e.now[An],t)}</b> and
receives <b>${Wt(e.now[Dn],t)}</b>${n?", as the schedule says.":"."}</p>`}var O$={[An]:null,[Dn]:null,per_peer:null,per_priority:null,exempt_local:null};async function N$(){if(!await ae({title:"Back to the settings?",confirm:"Go back",body:i`<p>All limits follow the settings of this node and of the cluster
again. The schedule stays.</p>`}))return!1;try{return await ri(O$),j("The limits are those of the settings"),!0}catch(t){return q(t,"Changing the limits"),!1}}function A$({l:e,row:t,texts:n,wrong:o,onText:a,inBits:r}){let s=(l,c)=>{let d=t.id+l,u=m=>a(d,m);return i`
<td><${_t} id=${`limit-${d}`} isBare=${!0}
label=${`${t.name}, ${c}`} isWrong=${o===d}
value=${n[d]??Kt(t.rates(e)[l],r)}
onInput=${u} /></td>`};return i`
<tr><th scope="row">${t.name}</th>
${s(An,"sending")}${s(Dn,"receiving")}</tr>`}function D$(){let[e,t]=M({}),[n,o]=M(null),[a,r]=M(null),[s,l]=M(""),[c,d]=M(!1),u=Jt.value;if(!u)return No.value?i`<${F} problem=${No.value}
doing="Reading the limits:" onRetry=${ai} />`:i`<p class="muted">Reading…</p>`;let{patch:m,wrong:f}=M$(u,e,n),p=()=>{t({}),o(null),r(null),l("")},v=(H,te)=>{t({...e,[H]:te}),r(null),l("")},$=f!==""||Object.keys(m).length>0,g=()=>{l(f),r({message:Tt})},w=async H=>{if(H.preventDefault(),f)return g();if(!$)return p();d(!0);try{await ri(m),p(),j("The limits hold from now on")}catch(te){r(O(te))}return d(!1)},x=()=>f?g():ue($?L("PATCH",h.limits(),{body:m}):L("GET",h.limits()),"Curl command"),E=async()=>{await N$()&&p()},T=({currentTarget:H})=>o(H.checked);return i`
<form class="limits-form" onSubmit=${w} novalidate>
<table class="table limits-table">
<caption class="offscreen">Speed limits</caption>
<thead><tr><th scope="col"><span class="offscreen">Of what</span></th>
<th scope="col">Sending</th><th scope="col">Receiving</th></tr></thead>
<tbody>${Ed.map(H=>i`
<${A$} key=${H.name} l=${u} row=${H} texts=${e} wrong=${s}
onText=${v} inBits=${X.value==="bits"} />`)}</tbody>
</table>
<label class="check"><input type="checkbox" id="limit-exempt"
checked=${n??u.exempt_local}
onChange=${T} />
<span>Peers on local networks have no limits${" "}
<span class="muted">(private, link-local and loopback addresses)</span></span></label>
<div class="form-actions">
<button type="submit" class="button primary" disabled=${c||!$}>
${c?"Saving…":"Save"}</button>
${$&&i`
<button type="button" class="button" onClick=${p}>Undo</button>`}
<button type="button" class="button curl" onClick=${x}
title="Copy this change as a curl command">curl</button>
<span class="spring"></span>
<button type="button" class="button" onClick=${E}>
Back to the settings…</button>
</div>
<${Ge} error=${a} />
</form>
<p class="muted small-print">The lowest limit that applies holds. Transfers that
share a limit are served by priority; those of equal priority take turns. Blobs
that this node sends have priority normal. All other messages between nodes have
no limit.</p>`}async function si(e,t){try{return await Cd(e),j(t),!0}catch(n){return q(O(n).code==="precondition_failed"?{message:"somebody else changed it meanwhile; it was read again"}:n,"Changing the schedule"),!1}}async function L$(e){await ae({title:"Remove this entry?",confirm:"Remove",danger:!0,body:i`<p>${Nn(e)}: ${Qa(e,X.value==="bits")}.</p>`})&&await si((St.value??[]).filter(n=>n!==e),"The entry is removed")}function z$(e){let t=[...St.value??[]];return[t[e-1],t[e]]=[t[e],t[e-1]],si(t,"The order is changed")}var F$=({entry:e,at:t})=>i`
<li class="schedule-entry">
<span><strong>${Nn(e)}</strong>${" "}
<span class="muted">${Qa(e,X.value==="bits")}</span></span>
<span class="row-actions">
${t>0&&i`<button type="button" class="button small"
aria-label=${`Earlier: ${Nn(e)}`} onClick=${()=>z$(t)}>Earlier</button>`}
<button type="button" class="button small"
aria-label=${`Remove: ${Nn(e)}`} onClick=${()=>L$(e)}>Remove</button>
</span>
</li>`;function R$(){let e=St.value;return Ao.value&&!e?i`<${F} problem=${Ao.value}
doing="Reading the schedule:" onRetry=${er} />`:e?e.length?i`
<ol class="schedule">${e.map((t,n)=>i`
<${F$} key=${JSON.stringify(t)} entry=${t} at=${n} />`)}</ol>`:i`<p class="muted">No entry: the limits of the whole node hold at
all times.</p>`:i`<p class="muted">Reading…</p>`}var B$=Vt.slice(0,5);function I$(e){let t=at(e.up),n=at(e.down);return e.days.length?!e.from||!e.to?{error:"Enter both times."}:t==null||n==null?{error:Tt}:{entry:{days:Vt.filter(o=>e.days.includes(o)),from:e.from,to:e.to,upload_bytes_per_s:t,download_bytes_per_s:n}}:{error:"Choose a day."}}var Pd=({id:e,label:t,value:n,onInput:o})=>i`
<div class="field time-field"><label for=${e}>${t}</label>
<input id=${e} type="time" value=${n}
onInput=${B(o)} /></div>`,Md={days:B$,from:"08:00",to:"18:00",up:"",down:""};function j$(){let[e,t]=M(Md),[n,o]=M(""),a=u=>{t({...e,...u}),o("")},r=u=>m=>a({[u]:m}),s=u=>a({days:e.days.includes(u)?e.days.filter(m=>m!==u):[...e.days,u]}),{entry:l,error:c}=I$(e);return i`
<form class="schedule-form" onSubmit=${async u=>{if(u.preventDefault(),c!=null)return o(c);await si([...St.value??[],l],"The entry is added")&&t(Md)}} novalidate aria-label="New entry">
<fieldset class="day-choice"><legend>Begins on</legend>
${Vt.map(u=>i`
<label key=${u} class="day"><input type="checkbox" name=${u}
checked=${e.days.includes(u)} onChange=${()=>s(u)} />
<span>${Oo[u]}</span></label>`)}</fieldset>
<div class="schedule-fields">
<${Pd} id="entry-from" label="From" value=${e.from}
onInput=${r("from")} />
<${Pd} id="entry-to" label="To" value=${e.to}
onInput=${r("to")} />
<${_t} id="entry-up" label="Sending" value=${e.up}
isWrong=${n!==""&&at(e.up)==null}
onInput=${r("up")} />
<${_t} id="entry-down" label="Receiving" value=${e.down}
isWrong=${n!==""&&at(e.down)==null}
onInput=${r("down")} />
</div>
${l&&i`<p class="facts-line" aria-live="polite">${Nn(l)}:
${" "}${Qa(l,X.value==="bits")}.</p>`}
<div class="form-actions">
<button type="submit" class="button primary" disabled=${!St.value}>Add</button>
</div>
<${Ge} error=${n?{message:n}:null} />
</form>`}var H$=()=>i`
<section class="card schedule-card" aria-labelledby="schedule-title">
<div class="card-head">
<h2 id="schedule-title">The week</h2>
<span class="spring"></span>
<${I} text=${L("GET",h.schedules())} what="Curl command"
label="curl" />
</div>
<p class="muted">While an entry applies, its two limits replace those of the whole
node. If several entries apply, the first one counts. Times are those of the
node’s clock.</p>
<${R$} />
<h3>Add an entry</h3>
<${j$} />
</section>`;function Od(){return S(Za,[]),S(()=>{er()},[]),i`
<main class="page limits-page" id="main" tabindex="-1">
<section class="card" aria-labelledby="limits-title">
<div class="card-head"><h2 id="limits-title">Limits</h2></div>
<${E$} />
<${D$} />
</section>
<${H$} />
</main>`}var q$=500,Nd=b(null),nr=b(null),li=b("info");async function G$(){try{Nd.value=(await y("GET",h.logs({level:li.value,limit:q$}))).items,nr.value=null}catch(e){nr.value=O(e)}}var ii=K(G$,2e3),U$={warn:"warn",error:"bad"},W$=({line:e})=>i`
<li class="event"><span class="num muted" title=${e.time}>${new Date(e.time).toLocaleTimeString()}</span>
<span class=${`state ${U$[e.level]??""}`}>${e.subject}</span>
<span class="wrap">${ut(e.text)}</span></li>`;function Ad(){S(ii.watch,[]),S(Ve,[]);let e=Nd.value;return i`
<main class="page" id="main" tabindex="-1">
<section class="card" aria-labelledby="log-title">
<div class="card-head">
<h2 id="log-title">Log</h2>
<span class="spring"></span>
<label class="offscreen" for="log-level">Lines shown</label>
<select id="log-level" class="narrow" value=${li.value}
onChange=${B(t=>{li.value=t,ii.now()})}>
<option value="debug">All lines</option>
<option value="info">Without details</option>
<option value="warn">Warnings and errors</option>
<option value="error">Errors</option>
</select>
<a class="button small" href=${h.diag({download:"firn-report.json"})}
title="All that a report of a fault needs, without passwords and keys"
download="firn-report.json">Save a report</a>
<${I} text=${L("GET",h.logs())} what="Curl command" label="curl" />
</div>
${nr.value&&i`<${F} problem=${nr.value}
doing="Reading the log:" onRetry=${ii.now} />`}
${e&&(e.length?i`
<ol class="events" aria-label="Lines, newest first">${[...e].reverse().map(t=>i`
<${W$} key=${t.seq} line=${t} />`)}</ol>`:i`<p class="muted">There is no line of this kind.</p>`)}
</section>
</main>`}var V$=()=>i`
<${kt} name="user" label="Name" type="text" autocomplete="username" value="admin" />
<${kt} name="password" label="Password" autocomplete="current-password" isFirst />`,K$=()=>i`
<p class="muted">Nobody has a password for this node yet. The log of the node has a
code; with it you set the password of <strong>admin</strong>. On the machine of the
node <code>sudo firn passwd</code> does the same.</p>
<${kt} name="code" label="Code from the log" type="text" autocomplete="off" isFirst />
<${kt} name="password" label="New password" autocomplete="new-password" />
<${kt} name="again" label="The same again" autocomplete="new-password" />`;function J$(){let[e,t]=M(0);return S(()=>{if(!e)return;let n=setTimeout(()=>t(e-1),1e3);return()=>clearTimeout(n)},[e]),[e,t]}var X$=e=>Object.fromEntries([...new FormData(e)].map(([t,n])=>[t,String(n)]));function Dd(){let[e,t]=M(null),[n,o]=M(!1),[a,r]=J$(),s=Xe.value?.login;return i`
<main id="main" class="login">
<form class="card" onSubmit=${async c=>{c.preventDefault();let{again:d,...u}=X$(c.currentTarget);if(d!==void 0&&d!==u.password){t({message:"The two passwords differ."});return}o(!0),t(null);try{await wa({password:"",...u})}catch(m){let f=O(m);r(f.code==="too_many_failures"?f.waitS:0),t(f.code==="login_failed"?{message:s==="code"?"The code is wrong.":"The name or the password is wrong."}:f.code==="too_many_failures"?{message:"Too many wrong attempts."}:f),o(!1)}}}>
<h1 class="brand"><${Fa} />Firn</h1>
${s==="password"&&i`<${V$} />`}
${s==="code"&&i`<${K$} />`}
${!s&&i`<p>Nobody has a password for this node. Set one on its machine:
<code>sudo firn passwd</code>. Then load this page again.</p>`}
<${Ge} error=${e} />
${s&&i`
<button type="submit" class="button primary" disabled=${n||a>0}>
${a>0?`Wait ${a} s`:s==="code"?"Set the password":"Log in"}
</button>`}
</form>
</main>`}var Y$={static:"the list in the settings",mdns:"DNS-SD by Avahi",lan:"iroh’s multicast",dns:"_iroh TXT records",exchange:"addresses from other peers"},Q$={off:"Off",starting:"Starting",running:"Running",failed:"Failed"},Z$={static:"no nodes are named in discovery.static"},ev={running:"good",failed:"bad",starting:"busy"},tv=({s:e})=>i`
<li>
<a href=${R("machines",e.id)}>${_(e.name)||D(e.id)}</a>
<span>${e.addresses.join(", ")}</span>
<span class="muted">${re(e.last_seen,J.value)}</span>
</li>`;function nv({source:e}){let t=Object.entries(e.faults).filter(([,n])=>n>0).map(([n,o])=>`${n.replaceAll("_"," ")} ${o}×`);return i`
<li class="source" data-name=${e.name}>
<div class="transfer-head">
<strong>${e.name}</strong><span class="muted">${Y$[e.name]}</span>
<span class="spring"></span>
<span class=${`state ${ev[e.state]??""}`}>${Q$[e.state]??e.state}</span>
</div>
${e.enabled&&e.name==="mdns"&&e.state==="off"?i`<p class="facts-line">optional; used while avahi-daemon and p2p are running</p>`:e.enabled?i`<p class="facts-line">
${e.announced&&"announces this node · "}found ${Z(e.discovered,"node")} ·
${" "}ran ${Z(e.runs,"time")}${t.length>0&&` · ${t.join(", ")}`}</p>`:i`<p class="facts-line">${Z$[e.name]??`switched off by discovery.${e.name}.enabled`}</p>`}
${e.error&&i`<p class="transfer-error">${_(e.error)}</p>`}
${e.sightings.length>0&&i`
<details class="sources"><summary>sees ${Z(e.sightings.length,"node")}</summary>
<ul>${e.sightings.map(n=>i`<${tv} key=${n.id} s=${n} />`)}</ul>
</details>`}
</li>`}function Ld(){return ao.value?i`<${F} problem=${ao.value}
doing="Reading the sources:" />`:fa.value?i`
<ul class="source-list">${fa.value.map(e=>i`
<${nv} key=${e.name} source=${e} />`)}</ul>`:i`<p class="muted">Reading…</p>`}var ov=["surface","sunken","line","text","muted","accent","bad","link-good","link-fair","link-poor","link-unknown","link-lost"];function di(e){let t=getComputedStyle(e);return Object.fromEntries(ov.map(n=>[n,t.getPropertyValue(`--${n}`).trim()]))}var av={poor:[6,3],unknown:[2,3],lost:[4,4]},rv=["unknown","good","fair","poor","lost"],rr=e=>Os(e)?"lost":Wc(e.data),rt=e=>_(e.data.name)||D(e.id),sv=60;function Id(e){let t=e.nodes.size>sv?7:11;for(let n of e.nodes.values())n.radius=t+(n.data.state==="self"?2:0)}var iv=1e5,lv=12,or=({data:e})=>(e.rx_bps??0)+(e.tx_bps??0),cv=e=>new Set([...e.links.values()].filter(t=>!Os(t)&&or(t)>=iv).sort((t,n)=>or(n)-or(t)).slice(0,lv));function uv(e,t){if(!t.has(e))return 0;let n=e.data.rx_bps>e.data.tx_bps;return e.source.id===e.data.from===n?-1:1}var dv=15;function pv({nodes:e,links:t}){let n=e.size*(e.size-1)/2;return t.size>dv&&t.size>n/2}function fv(e){let t=new Map,n=cv(e);for(let o of e.links.values()){let a=rr(o),r=uv(o,n),s=a==="lost"?2:r?Kc(or(o)):1,l=`${rv.indexOf(a)}${s}${r}`,c=t.get(l);c?c.links.push(o):t.set(l,{key:l,look:a,width:s,way:r,links:[o]})}return[...t.values()].sort((o,a)=>o.key<a.key?-1:1)}var ar=300;function mv(e,{source:t,target:n}){e.moveTo(t.x,t.y),e.lineTo(n.x,n.y)}function hv(e,{source:t,target:n},o,a){let r=Math.hypot(n.x-t.x,n.y-t.y)||1,s=(t.y-n.y)/r*a,l=(n.x-t.x)/r*a;for(let c=(1-o)/2;c<o/2;c++)e.moveTo(t.x+c*s,t.y+c*l),e.lineTo(n.x+c*s,n.y+c*l)}function zd(e,t,n,{view:o,ratio:a},r){let s=1/o.k,l=s/a;e.beginPath(),e.lineWidth=r?l:n*s;for(let c of t)r?hv(e,c,Math.round(n*a),l):mv(e,c);e.stroke()}var gv=[7,7],jd=14;function $v(e,t){let{colors:n,groups:o,focus:a,selected:r,view:s}=t,l=t.graph.links.size>ar,c=pv(t.graph);for(let{look:d,width:u,way:m,links:f}of o){let p=!m&&d!=="poor"&&d!=="lost";if(e.strokeStyle=m?n.accent:n[`link-${d}`],e.setLineDash(f.length>ar?[]:(m?gv:av[d]??[]).map($=>$/s.k)),e.lineDashOffset=-m*t.phase/s.k,e.globalAlpha=d==="lost"?1:a?.1:p||l?.45:.9,p&&c||zd(e,f,u,t,l),!a)continue;e.globalAlpha=1;let v=f.filter(({source:$,target:g})=>a.has($)&&a.has(g)&&(!r||$===r||g===r));zd(e,v,u+1,t,!1)}e.setLineDash([]),e.globalAlpha=1}function vv(e,{graph:t,colors:n,view:o,font:a}){for(let[r,s]of vo(t)){let l=s.reduce((u,m)=>u+m.x,0)/s.length,c=s.reduce((u,m)=>u+m.y,0)/s.length,d=38+Math.max(...s.map(u=>Math.hypot(u.x-l,u.y-c)));e.beginPath(),e.arc(l,c,d,0,2*Math.PI),e.fillStyle=n.sunken,e.strokeStyle=n.line,e.lineWidth=1/o.k,e.fill(),e.stroke(),e.font=a.replace("12px",`${13/o.k}px`),e.textAlign="center",e.textBaseline="bottom",e.fillStyle=n.muted,e.fillText(_(r),l,c-d-4/o.k)}}function pi(e,t,n){e.beginPath();for(let o of t){let a=o.radius+n;e.moveTo(o.x+a,o.y),e.arc(o.x,o.y,a,0,2*Math.PI)}}function bv(e,t){e.beginPath();for(let n of t){let o=n.radius*.45;e.moveTo(n.x-o,n.y-o),e.lineTo(n.x+o,n.y+o),e.moveTo(n.x+o,n.y-o),e.lineTo(n.x-o,n.y+o)}}var gt=e=>e.goneAt||e.data.state==="lost"?"lost":e.data.state;function ci(e,t,n){pi(e,t,0),e.fillStyle=n.surface,e.strokeStyle=n["link-unknown"],e.lineWidth=3,e.fill(),e.stroke();for(let o of[!1,!0]){e.beginPath();for(let a of t){let r=Tn(a);if(r>.95!==o||r===0)continue;let s=-Math.PI/2;e.moveTo(a.x,a.y-a.radius),e.arc(a.x,a.y,a.radius,s,s+2*Math.PI*Math.max(.03,r))}e.strokeStyle=o?n.bad:n.accent,e.stroke()}}function Fd(e,t,n,o){e.beginPath();for(let a of t)e.moveTo(a.x+a.radius*o,a.y),e.arc(a.x,a.y,a.radius*o,0,2*Math.PI);e.fillStyle=n.accent,e.fill()}var yv={reachable:ci,connected(e,t,n){ci(e,t,n),Fd(e,t,n,.3)},lost(e,t,n){pi(e,t,0),e.fillStyle=n.surface,e.strokeStyle=n.bad,e.lineWidth=2,e.fill(),e.stroke(),bv(e,t),e.stroke()},self(e,t,n){ci(e,t,n),Fd(e,t,n,.55)}},Hd=["lost","reachable","connected","self"],wv=e=>Hd.find(t=>t===gt(e))??"reachable";function xv(e,{graph:t,focus:n,selected:o,colors:a,view:r}){let s=[...t.nodes.values()];for(let l of[!0,!1]){let c=s.filter(d=>(n!==null&&!n.has(d))===l);e.globalAlpha=l?.25:1;for(let d of Hd){let u=c.filter(m=>wv(m)===d);u.length&&yv[d](e,u,a)}}o&&(pi(e,[o],8/r.k),e.strokeStyle=a.text,e.lineWidth=2/r.k,e.stroke())}var Rd=(e,t)=>(t===e.selected?4e6:0)+(t===e.hovered?2e6:0)+(t.data.state==="self"?1e6:0)+(e.focus?.has(t)?1e4:0)+t.radius,Bd=new WeakMap;function _v(e,t){let{name:n}=t.data,o=Bd.get(t);if(o&&o.name===n)return o;let a=rt(t),r=a.length>24?`${a.slice(0,23)}…`:a,s={name:n,text:r,width:e.measureText(r).width};return Bd.set(t,s),s}var ui=class{taken=[];take(t){let n=this.taken.every(o=>t.x1<o.x0||t.x0>o.x1||t.y1<o.y0||t.y0>o.y1);return n&&this.taken.push(t),n}};function kv(e,t,n){let{colors:o,view:a,focus:r,selected:s}=t;if(t.graph.links.size>ar)return;let l=({data:d})=>Math.max(d.rx_bps,d.tx_bps),c=t.groups.flatMap(({way:d,links:u})=>d?u:[]).filter(({source:d,target:u})=>s?d===s||u===s:!r||r.has(d)&&r.has(u)).sort((d,u)=>l(u)-l(d));e.textAlign="center",e.lineWidth=4;for(let d of c){let u=(d.source.x+d.target.x)/2*a.k+a.x,m=(d.source.y+d.target.y)/2*a.k+a.y,f=De(l(d),t.inBits),p=e.measureText(f).width/2+2;n.take({x0:u-p,x1:u+p,y0:m-8,y1:m+8})&&(e.strokeStyle=o.surface,e.strokeText(f,u,m),e.fillStyle=o.accent,e.fillText(f,u,m))}}function Tv(e,t){let{colors:n,view:o,width:a,height:r}=t,s=new ui,l=t.graph.nodes.size>150?40:150;e.font=t.font,e.textAlign="left",e.textBaseline="middle",e.lineJoin="round",e.lineWidth=3;for(let c of t.byWeight){if(s.taken.length>=l)break;if(t.focus&&!t.focus.has(c)&&c!==t.hovered)continue;let d=c.x*o.k+o.x,u=c.y*o.k+o.y,m=d+c.radius*o.k+6;if(d<0||m>a||u<0||u>r)continue;let f=_v(e,c),p={x0:m-2,x1:m+f.width+2,y0:u-8,y1:u+8};s.take(p)&&(e.globalAlpha=gt(c)==="lost"?.75:1,e.strokeStyle=n.surface,e.strokeText(f.text,m,u),e.fillStyle=n.text,e.fillText(f.text,m,u))}e.globalAlpha=1,kv(e,t,s)}function qd(e){e.groups=fv(e.graph),e.isMoving=e.graph.links.size<=ar&&e.groups.some(t=>t.way),sr(e)}function sr(e){e.byWeight=[...e.graph.nodes.values()].sort((t,n)=>Rd(e,n)-Rd(e,t))}function fi(e,t){let{view:n,ratio:o,width:a,height:r}=t;e.setTransform(o,0,0,o,0,0),e.clearRect(0,0,a,r),e.save(),e.translate(n.x,n.y),e.scale(n.k,n.k),vv(e,t),$v(e,t),xv(e,t),e.restore(),Tv(e,t)}var Sv=({look:e})=>i`
<span class="link-word"><span class=${`swatch ${e}`}></span>${e}</span>`;function Cv(e,t){let{rx_bps:n,tx_bps:o,from:a}=e.data;return a===t.id?{rx:n,tx:o}:{rx:o,tx:n}}function Pv({link:e,node:t,onSelect:n}){let o=$o(e,t),{rx:a,tx:r}=Cv(e,t),s=X.value==="bits",l=rr(e);return i`
<tr>
<th scope="row"><button type="button" class="link-button"
onClick=${()=>n(o)}>${rt(o)}</button></th>
<td><span class=${`swatch ${l}`}></span><span class="offscreen">${l}</span></td>
<td class="num">${l==="lost"?"lost":Ce(e.data.rtt_ms)}</td>
<td class="num">${bt(e.data.loss)}</td>
<td class="num">${Ue(a,s)}</td>
<td class="num">${Ue(r,s)}</td>
</tr>`}var Ud=({node:e,at:t,onSelect:n})=>i`
<div class="table-box" tabindex="0" role="region" aria-label="Links of this node">
<table class="table dense">
<thead><tr>
<th scope="col">To</th>
<th scope="col"><span class="offscreen">Quality</span></th>
<th scope="col" class="num">RTT</th><th scope="col" class="num">Loss</th>
<th scope="col" class="num">In</th><th scope="col" class="num">Out</th>
</tr></thead>
<tbody>${e.links.map(o=>i`
<${Pv} key=${o.key} link=${o} node=${e}
at=${t} onSelect=${n} />`)}</tbody>
</table>
</div>`,Gd=50,Mv={name:e=>rt(e.source),to:e=>rt(e.target),rtt:e=>e.data.rtt_ms,loss:e=>e.data.loss,rx:e=>e.data.rx_bps,tx:e=>e.data.tx_bps},Ev=(e,t,n,o)=>e.map(a=>({it:a,v:t(a),id:o(a)})).sort((a,r)=>Kn(a.v,r.v,n)||(a.id<r.id?-1:1)).map(({it:a})=>a);function Ov({link:e,onSelect:t}){let n=e.data,o=X.value==="bits",a=r=>i`
<button type="button" class="link-button"
onClick=${()=>t(r)}>${rt(r)}</button>`;return i`
<tr>
<th scope="row">${a(e.source)}</th>
<td>${a(e.target)}</td>
<td><${Sv} look=${rr(e)} /></td>
<td class="num">${Ce(n.rtt_ms)}</td>
<td class="num">${bt(n.loss)}</td>
<td class="num extra">${Ue(n.rx_bps,o)}</td>
<td class="num extra">${Ue(n.tx_bps,o)}</td>
<td class="extra">${_(n.path)||"–"}</td>
</tr>`}var Nv=e=>i`
<tr>
<${ye} name="name" label="From" ...${e} />
<${ye} name="to" label="To" ...${e} />
<th scope="col">Link</th>
<${ye} name="rtt" label="RTT" className="num" ...${e} />
<${ye} name="loss" label="Loss" className="num" ...${e} />
<${ye} name="rx" label="In" className="num extra" ...${e} />
<${ye} name="tx" label="Out" className="num extra" ...${e} />
<th scope="col" class="extra">Path</th>
</tr>`,Av={key:"name",isDown:!1},Dv=["rx","tx"];function Wd({onSelect:e}){let[t,n]=M(Av),[o,a]=M(Gd),r=Ht.value,s=Ke.value,l=d=>n(t.key===d?{key:d,isDown:!t.isDown}:{key:d,isDown:Dv.includes(d)}),c=Ev(Aa.value.filter(d=>xo(d.source,r)||xo(d.target,r)),Mv[t.key],t.isDown,d=>d.key);return i`
<table class="table links-table">
<caption class="offscreen">Links between machines</caption>
<thead><${Nv} sorting=${t} onSort=${l} /></thead>
<tbody>${c.slice(0,o).map(d=>i`
<${Ov} key=${d.key} link=${d} at=${s} onSelect=${e} />`)}</tbody>
</table>
${!c.length&&i`<p class="muted">${r?"Nothing is like that.":"No machine is connected to another one yet."}</p>`}
${c.length>o&&i`
<div class="pager"><button type="button" class="button small"
onClick=${()=>a(o+6*Gd)}>
Show more (${c.length-o} left)</button></div>`}`}var Kd=/^[0-9a-f]{64}$/i,Jd=/^[a-z2-7]{52}$/i,Xd=/^(?:[0-9a-f]{64}|[a-z2-7]{52})(?:@\S+:\d{1,5})?$/i;function Lv(e){let t=/\bfirn\s.*?\bget\s(.*)/s.exec(e)?.[1];if(t==null)return e.replace(/[\s\p{Cf}]/gu,"");let n=t.split(/[\s\p{Cf}'"`]+/u),o=n.findIndex(r=>/^blob[a-z2-7]{20,}$/i.test(r));if(o<0)return n.findLast(r=>Kd.test(r)||Jd.test(r))??t;let a=n.findIndex((r,s)=>s>o&&!/^[a-z2-7]+$/i.test(r));return n.slice(o,a<0?void 0:a).join("")}function mi(e){if(!e.trim())return{kind:"empty"};let t=Lv(e);return Kd.test(t)||Jd.test(t)?{kind:"hash",value:t.toLowerCase()}:/^blob[a-z2-7]{20,}$/i.test(t)?{kind:"ticket",value:t}:/^(node|endpoint)[a-z2-7]{20,}$/i.test(t)?{kind:"node"}:{kind:"unknown"}}var Yd=e=>e.split(/[\s,]+/).filter(Boolean),Qd=e=>Xd.test(e);function hi(e){let t=e.trim();return Xd.test(t)?{address:t}:/^(node|endpoint|blob|doc)[a-z2-7]{20,}$/i.test(t)?{ticket:t}:null}var zv={s:1,min:60,h:3600,d:86400},Vd={B:1,kB:1e3,MB:1e6,GB:1e9,KiB:2**10,MiB:2**20,GiB:2**30},Zd="A time is written like 90 s, 10 min or 2 h.",ep="Parts are written like 0-16 MiB, 100-101 MB.";function tp(e){if(!e.trim())return 0;let t=/^(\d+(?:[.,]\d+)?)\s*(s|min|h|d)$/.exec(e.trim());if(!t)return null;let n=Number(t[1].replace(",","."))*zv[t[2]];return n>0&&n<=366*86400?n:null}var Fv=/^([\d.]+)\s*([kKMG]i?B|B)?\s*[-–]\s*([\d.]+)\s*([kKMG]i?B|B)?$/;function Rv(e){let t=Fv.exec(e.trim());if(!t)return null;let[,n,o,a,r]=t,s=Math.round(Number(n)*Vd[o??r??"B"]),l=Math.round(Number(a)*Vd[r??"B"]);return s<l?[s,l]:null}function np(e){let t=[];for(let n of e.split(",").filter(o=>o.trim())){let o=Rv(n);if(!o)return null;t.push(o)}return t}var we=e=>_(e.name)||D(e.id),gi={connected:"Connected",connecting:"Connecting",disconnected:"Disconnected",disconnecting:"Disconnecting",failed:"Failed"},Bv={connected:"good",connecting:"busy",failed:"bad"},$i=({peer:e})=>e.banned?i`<span class="state bad">Banned</span>`:i`<span class=${`state ${Bv[e.state]??""}`}>${gi[e.state]??e.state}</span>`;async function Ln(e,t){try{await t()}catch(n){q(n,e)}so(),is()}var op=e=>Ln(`Pinging ${we(e)}`,async()=>{let t=await y("POST",h.peerPing(e.id),{count:4}),{min:n,mean:o,max:a}=t.rtt_ms;j(`${we(e)}: ${t.received} of ${t.sent} came back in ${Ce(o)} (${Ce(n)} to ${Ce(a)})${t.by==="quic"?", measured by QUIC":""}`)}),Iv=e=>Ln(`Measuring ${we(e)}`,async()=>{j("This takes about eight seconds…");let t=await y("POST",h.bandwidth(),{peer:e.id}),n=X.value==="bits";j(`${we(e)}: ${De(t.download_bytes_per_s,n)} from there, ${De(t.upload_bytes_per_s,n)} to there`)}),ap=e=>Ln(`Connecting to ${we(e)}`,async()=>{await y("POST",h.peers(),{address:e.id}),j(`${we(e)} is connected`)});async function vi(e,t,n,o=!0){return await ae({title:e,confirm:t,danger:o,body:n})!==null}var bi=({peer:e})=>i`
<p><strong>${we(e)}</strong><br /><code class="wrap">${e.id}</code></p>`;async function rp(e){await vi("Disconnect and forget this peer?","Disconnect",i`
<${bi} peer=${e} />
<p>Its addresses and measurements are deleted. Discovery may find it again, and
it may connect again. Ban it to prevent that.</p>`)&&await Ln(`Disconnecting ${we(e)}`,async()=>{N.value.id===e.id&&We("machines"),await y("DELETE",h.peer(e.id)),j(`${we(e)} is forgotten`)})}async function sp(e){await vi("Ban this peer?","Ban",i`
<${bi} peer=${e} />
<p>It is disconnected, and refused until it is unbanned, also after a
restart.</p>`)&&await Ln(`Banning ${we(e)}`,async()=>{await y("POST",h.peerBan(e.id)),j(`${we(e)} is banned`)})}async function ip(e){await vi("Unban this peer?","Unban",i`
<${bi} peer=${e} />
<p>It may connect again, and this node connects to it when it is
found.</p>`,!1)&&await Ln(`Unbanning ${we(e)}`,async()=>{await y("POST",h.peerUnban(e.id)),j(`${we(e)} is unbanned`)})}var lp=e=>[...e.state==="connected"?[{label:"Ping",run:()=>op(e)},...e.member?[{label:"Measure the speed",run:()=>Iv(e)}]:[]]:e.banned?[]:[{label:"Connect",run:()=>ap(e)}],{label:"Copy id",run:()=>ue(e.id,"Node id")},{label:"Disconnect…",danger:!0,run:()=>rp(e)},e.banned?{label:"Unban…",run:()=>ip(e)}:{label:"Ban…",danger:!0,run:()=>sp(e)}],jv={firn:"Firn node",iroh:"stock iroh endpoint",unknown:"not known yet"},Hv=({p:e})=>i`
<div class="action-row">
${e.state==="connected"?i`<button type="button" class="button small" onClick=${()=>op(e)}>Ping</button>`:!e.banned&&i`<button type="button" class="button small"
onClick=${()=>ap(e)}>Connect</button>`}
<button type="button" class="button small" onClick=${()=>rp(e)}>Disconnect…</button>
${e.banned?i`<button type="button" class="button small" onClick=${()=>ip(e)}>Unban…</button>`:i`<button type="button" class="button small" onClick=${()=>sp(e)}>Ban…</button>`}
<${I} text=${L("GET",h.peer(e.id))} what="Curl command" label="curl" />
</div>`;function qv({p:e}){if(!e.samples.length)return null;let t=X.value==="bits",n=a=>e.samples.map(r=>r[a]),o=a=>Ue(a,t);return i`
<section aria-label="The last minute">
<h3>The last minute</h3>
<div class="sparks">
<${_o} name="RTT" values=${n("rtt_ms")} format=${Ce} />
<${_o} name="In" values=${n("rx_bps")} format=${o} />
<${_o} name="Out" values=${n("tx_bps")} format=${o} />
<${_o} name="Loss" values=${n("loss")} format=${bt} tone="bad" />
</div>
</section>`}var Gv=({list:e})=>i`
<section aria-label="Addresses">
<h3>Addresses</h3>
${e.length?i`
<table class="table dense">
<thead><tr><th scope="col">Address</th><th scope="col">From</th>
<th scope="col">Worked</th></tr></thead>
<tbody>${e.map(t=>i`
<tr key=${t.addr}><th scope="row"><code class="wrap">${t.addr}</code></th>
<td>${t.source}</td><td>${re(t.last_ok,J.value)}</td></tr>`)}</tbody>
</table>`:i`<p class="muted">None is known.</p>`}
</section>`,Uv={served:"served",wrong_data:"wrong data",stalled:"stalled",timed_out:"timed out",broke_protocol:"broke the protocol"};function Wv({p:e}){let t=e.state==="connected",n=Object.entries(e.deeds).filter(([,o])=>o>0).map(([o,a])=>`${Uv[o]??o} ${a}×`);return i`
<dl class="facts tight">
<${k} name="Id"><${qe} text=${e.id} what="Node id" /></${k}>
<${k} name="Kind">${jv[e.kind]??e.kind}${e.agent&&`, ${_(e.agent)}`}</${k}>
<${k} name="Since">${re(e.since,J.value)}</${k}>
<${k} name="Found by">${e.discovered_by}${e.pinned&&", pinned"}</${k}>
${t&&i`
<${k} name="Path"><span title=${e.path?.why}>${e.path?.addr??"–"}</span>
${e.direction&&i`<span class="muted"> ${e.direction==="in"?"it dialled":"we dialled"}</span>`}</${k}>
<${k} name="RTT">${Ce(e.rtt_ms)}
<span class="muted"> ± ${Ce(e.rtt_var_ms)}</span></${k}>
<${k} name="Loss">${bt(e.loss)}</${k}>
<${k} name="Window">${P(e.quality.cwnd)}</${k}>
<${k} name="Received, sent">${P(e.quality.rx_bytes)}, ${P(e.quality.tx_bytes)}</${k}>
${e.observed&&i`<${k} name="Sees this node at"><code>${e.observed}</code></${k}>`}`}
<${k} name="Score">${e.score.toFixed(2)}</${k}>
<${k} name="Reputation">${e.reputation}
${n.length>0&&i`<span class="muted"> ${n.join(", ")}</span>`}</${k}>
<${k} name="Reconnects">${e.reconnects}</${k}>
${!t&&e.next_dial_in_s!=null&&i`
<${k} name="Tried again in">${Te(e.next_dial_in_s)}</${k}>`}
${!t&&i`<${k} name="Last connected">${re(e.last_connected,J.value)}</${k}>`}
</dl>`}function cp(){let e=io.value?.id===N.value.id?io.value:null;if(pn.value)return i`<${F} problem=${pn.value}
doing="Reading the peer:" onRetry=${is} />`;if(!e)return i`<p class="muted">Reading…</p>`;let t=Sa(e);return i`
<div class="card-head">
<h2 class="file-name" id="peer-title">${we(e)}</h2>
<${$i} peer=${e} />
</div>
${e.last_error&&i`
<div class=${e.state==="connected"?"note":"problem"}>
<p><strong>Last error:</strong> ${ut(e.last_error)}</p>
${t&&i`<p class="muted">${t}</p>`}</div>`}
${!e.last_error&&t&&i`<div class="note"><p>${t}</p></div>`}
<${Hv} p=${e} />
<${Wv} p=${e} />
<${qv} p=${e} />
<${Gv} list=${e.addresses} />`}var up=100,Vv=({peer:e})=>{let t=Sa(e);return e.state==="connected"||!t&&!e.last_error?null:i`
<tr class="trouble"><td colspan="8">
${e.last_error&&i`<span class="transfer-error">${ut(e.last_error)}</span>`}
${" "}${t&&i`<span class="muted">${t}</span>`}</td></tr>`};function pp({id:e}){Ke.value;let t=Ee.nodes.get(e);if(t?.data.free==null)return i`<span class="muted">–</span>`;let n=Math.round(100*Tn(t));return i`
<span class="disk-cell" title=${`${W(t.data.free)} free`}>
<${ft} percent=${n} label="Disk in use" tone=${n>95?"bad":""} />
<span class="num">${P(t.data.free)}</span></span>`}var ir=e=>_(Ee.nodes.get(e)?.data.site),Kv=({isChosen:e})=>U.value&&i`
<tr class=${e?"selected":""} data-id=${U.value.id} data-state="self">
<th scope="row">
<a href=${R("machines",U.value.id)}>${_(U.value.name)}</a>
<span class="sub muted">${ir(U.value.id)&&i`<span>${ir(U.value.id)}</span>`}</span></th>
<td><span class="state busy">This machine</span></td>
<td class="second"><${pp} id=${U.value.id} /></td>
<td class="num">–</td><td class="num extra">–</td><td class="num extra">–</td>
<td class="num extra">–</td><td class="cell-menu"></td>
</tr>`;function Jv({peer:e,isChosen:t}){let n=X.value==="bits",o=e.state==="connected",a=r=>o?r:"–";return i`
<tr class=${t?"selected":""} data-id=${e.id} data-state=${e.state}>
<th scope="row">
<a href=${R("machines",e.id)} aria-current=${t?"true":void 0}>${we(e)}</a>
<span class="sub muted">${ir(e.id)&&i`<span>${ir(e.id)}</span>`}
${e.kind==="iroh"&&i`<span>iroh</span>`}
</span>
</th>
<td><${$i} peer=${e} /></td>
<td class="second"><${pp} id=${e.id} /></td>
<td class="num">${a(Ce(e.rtt_ms))}</td>
<td class="num extra">${a(bt(e.loss))}</td>
<td class="num extra">${a(Ue(e.rx_bps,n))}</td>
<td class="num extra">${a(Ue(e.tx_bps,n))}</td>
<td class="cell-menu"><${Me} label=${`More for ${we(e)}`}
items=${lp(e)} /></td>
</tr>
<${Vv} peer=${e} />`}var Xv=()=>{let e={sorting:ro.value,onSort:uc};return i`
<tr>
<${ye} name="name" label="Machine" ...${e} />
<${ye} name="state" label="State" ...${e} />
<th scope="col" class="second">Free</th>
<${ye} name="rtt" label="RTT" className="num" ...${e} />
<${ye} name="loss" label="Loss" className="num extra" ...${e} />
<${ye} name="rx" label="In" className="num extra" ...${e} />
<${ye} name="tx" label="Out" className="num extra" ...${e} />
<th scope="col"><span class="offscreen">Actions</span></th>
</tr>`};function fp(){let e=dc.value??{},t=(n,o)=>i`
<option value=${n}>${o}${e[n]?` (${e[n]})`:""}</option>`;return i`
<label class="offscreen" for="peer-state">State</label>
<select id="peer-state" class="narrow" value=${Ze.value}
onChange=${B(n=>{Ze.value=n})}>
<option value="">All states${e.known?` (${e.known})`:""}</option>
${Object.entries(gi).map(([n,o])=>t(n,o))}
${t("banned","Banned")}
</select>`}var Yv=()=>i`
<div class="empty">
<p><strong>${Ze.value||Ht.value?"No machine is like that.":"No other machine is known yet."}</strong></p>
${Ze.value?i`
<button type="button" class="button small"
onClick=${()=>{Ze.value=""}}>Show all</button>`:i`
<p>Type <code>firn cluster new</code> here and <code>firn cluster join CODE</code> on the
others. Or paste the address or ticket of a node below.</p>`}
</div>`,Qv=(e,t)=>!t||e.id.startsWith(t)||(e.name??"").toLowerCase().includes(t);function mp(){let[e,t]=M(up),n=Ht.value,o=cc.value?.filter(l=>Qv(l,n)),a=pa.value,r=l=>l===N.value.id,s=!Ze.value&&(!n||_(U.value?.name).toLowerCase().includes(n));return a&&!o?i`<${F} problem=${a} doing="Reading the machines:"
onRetry=${so} />`:o?i`
${a&&i`<${F} problem=${a} doing="Reading the machines:" />`}
${(o.length>0||s)&&i`
<table class="table peers">
<caption class="offscreen">Machines</caption>
<thead><${Xv} /></thead>
<tbody>${s&&i`<${Kv} isChosen=${r(U.value?.id)} />`}
${o.slice(0,e).map(l=>i`
<${Jv} key=${l.id} peer=${l} isChosen=${r(l.id)} />`)}</tbody>
</table>`}
${!o.length&&i`<${Yv} />`}
${o.length>e&&i`
<div class="pager"><button type="button" class="button small"
onClick=${()=>t(e+4*up)}>
Show more (${o.length-e} left)</button></div>`}
${as.value&&i`<p class="muted">There are more. These are the
first ${fe(o.length)} by id.</p>`}`:i`<p class="muted">Reading…</p>`}var dp={message:"This is neither id@ip:port, nor an id (64 hex digits), nor a ticket."};function hp(){let[e,t]=M(""),[n,o]=M(null),[a,r]=M(!1),s=async c=>{c.preventDefault();let d=hi(e);if(!d)return o(dp);r(!0),o(null);try{let u=await y("POST",h.peers(),d);j(`${we(u)} is connected`),t(""),so()}catch(u){o(O(u))}return r(!1)},l=()=>{let c=hi(e);c?ue(L("POST",h.peers(),{body:c}),"Curl command"):o(dp)};return i`
<form class="transfer-form" onSubmit=${s} novalidate>
<div class="field grow">
<label for="connect-to">Connect to another machine</label>
<input id="connect-to" type="text" autocomplete="off" spellcheck=${!1}
placeholder="Its address (id@ip:port) or ticket" value=${e}
aria-invalid=${String(!!n)}
aria-describedby=${n?"connect-error":void 0}
onInput=${B(c=>{t(c),o(null)})} />
</div>
<div class="form-actions">
<button type="submit" class="button primary" disabled=${a}>
${a?"Connecting…":"Connect"}</button>
<button type="button" class="button curl" onClick=${l}
title="Copy this request as a curl command">curl</button>
</div>
<${Ge} error=${n} id="connect-error" />
</form>`}function Zv(e){let t=+this._x.call(null,e),n=+this._y.call(null,e);return $p(this.cover(t,n),t,n,e)}function $p(e,t,n,o){if(isNaN(t)||isNaN(n))return e;var a,r=e._root,s={data:o},l=e._x0,c=e._y0,d=e._x1,u=e._y1,m,f,p,v,$,g,w,x;if(!r)return e._root=s,e;for(;r.length;)if(($=t>=(m=(l+d)/2))?l=m:d=m,(g=n>=(f=(c+u)/2))?c=f:u=f,a=r,!(r=r[w=g<<1|$]))return a[w]=s,e;if(p=+e._x.call(null,r.data),v=+e._y.call(null,r.data),t===p&&n===v)return s.next=r,a?a[w]=s:e._root=s,e;do a=a?a[w]=new Array(4):e._root=new Array(4),($=t>=(m=(l+d)/2))?l=m:d=m,(g=n>=(f=(c+u)/2))?c=f:u=f;while((w=g<<1|$)===(x=(v>=f)<<1|p>=m));return a[x]=r,a[w]=s,e}function eb(e){Array.isArray(e)||(e=Array.from(e));let t=e.length,n=new Float64Array(t),o=new Float64Array(t),a=1/0,r=a,s=-a,l=s;for(let c=0,d,u,m;c<t;++c){if(isNaN(u=+this._x.call(null,d=e[c]))||isNaN(m=+this._y.call(null,d))){n[c]=NaN;continue}n[c]=u,o[c]=m,u<a&&(a=u),u>s&&(s=u),m<r&&(r=m),m>l&&(l=m)}if(a>s||r>l)return this;this.cover(a,r).cover(s,l);for(let c=0;c<t;++c)$p(this,n[c],o[c],e[c]);return this}function tb(e,t){if(isNaN(e=+e)||isNaN(t=+t))return this;var n=this._x0,o=this._y0,a=this._x1,r=this._y1;if(isNaN(n))a=(n=Math.floor(e))+1,r=(o=Math.floor(t))+1;else{for(var s=a-n||1,l=this._root,c,d;n>e||e>=a||o>t||t>=r;)switch(d=(t<o)<<1|e<n,c=new Array(4),c[d]=l,l=c,s*=2,d){case 0:a=n+s,r=o+s;break;case 1:n=a-s,r=o+s;break;case 2:a=n+s,o=r-s;break;case 3:n=a-s,o=r-s;break}this._root&&this._root.length&&(this._root=l)}return this._x0=n,this._y0=o,this._x1=a,this._y1=r,this}function nb(){var e=[];return this.visit(function(t){if(!t.length)do e.push(t.data);while(t=t.next)}),e}function ob(e){return arguments.length?this.cover(+e[0][0],+e[0][1]).cover(+e[1][0],+e[1][1]):isNaN(this._x0)?void 0:[[this._x0,this._y0],[this._x1,this._y1]]}function Oe(e,t,n,o,a){this.node=e,this.x0=t,this.y0=n,this.x1=o,this.y1=a}function ab(e,t,n){var o,a=this._x0,r=this._y0,s,l,c,d,u=this._x1,m=this._y1,f=[],p=this._root,v,$;for(p&&f.push(new Oe(p,a,r,u,m)),n==null?n=1/0:(a=e-n,r=t-n,u=e+n,m=t+n,n*=n);v=f.pop();)if(!(!(p=v.node)||(s=v.x0)>u||(l=v.y0)>m||(c=v.x1)<a||(d=v.y1)<r))if(p.length){var g=(s+c)/2,w=(l+d)/2;f.push(new Oe(p[3],g,w,c,d),new Oe(p[2],s,w,g,d),new Oe(p[1],g,l,c,w),new Oe(p[0],s,l,g,w)),($=(t>=w)<<1|e>=g)&&(v=f[f.length-1],f[f.length-1]=f[f.length-1-$],f[f.length-1-$]=v)}else{var x=e-+this._x.call(null,p.data),E=t-+this._y.call(null,p.data),T=x*x+E*E;if(T<n){var H=Math.sqrt(n=T);a=e-H,r=t-H,u=e+H,m=t+H,o=p.data}}return o}function rb(e){if(isNaN(u=+this._x.call(null,e))||isNaN(m=+this._y.call(null,e)))return this;var t,n=this._root,o,a,r,s=this._x0,l=this._y0,c=this._x1,d=this._y1,u,m,f,p,v,$,g,w;if(!n)return this;if(n.length)for(;;){if((v=u>=(f=(s+c)/2))?s=f:c=f,($=m>=(p=(l+d)/2))?l=p:d=p,t=n,!(n=n[g=$<<1|v]))return this;if(!n.length)break;(t[g+1&3]||t[g+2&3]||t[g+3&3])&&(o=t,w=g)}for(;n.data!==e;)if(a=n,!(n=n.next))return this;return(r=n.next)&&delete n.next,a?(r?a.next=r:delete a.next,this):t?(r?t[g]=r:delete t[g],(n=t[0]||t[1]||t[2]||t[3])&&n===(t[3]||t[2]||t[1]||t[0])&&!n.length&&(o?o[w]=n:this._root=n),this):(this._root=r,this)}function sb(e){for(var t=0,n=e.length;t<n;++t)this.remove(e[t]);return this}function ib(){return this._root}function lb(){var e=0;return this.visit(function(t){if(!t.length)do++e;while(t=t.next)}),e}function cb(e){var t=[],n,o=this._root,a,r,s,l,c;for(o&&t.push(new Oe(o,this._x0,this._y0,this._x1,this._y1));n=t.pop();)if(!e(o=n.node,r=n.x0,s=n.y0,l=n.x1,c=n.y1)&&o.length){var d=(r+l)/2,u=(s+c)/2;(a=o[3])&&t.push(new Oe(a,d,u,l,c)),(a=o[2])&&t.push(new Oe(a,r,u,d,c)),(a=o[1])&&t.push(new Oe(a,d,s,l,u)),(a=o[0])&&t.push(new Oe(a,r,s,d,u))}return this}function ub(e){var t=[],n=[],o;for(this._root&&t.push(new Oe(this._root,this._x0,this._y0,this._x1,this._y1));o=t.pop();){var a=o.node;if(a.length){var r,s=o.x0,l=o.y0,c=o.x1,d=o.y1,u=(s+c)/2,m=(l+d)/2;(r=a[0])&&t.push(new Oe(r,s,l,u,m)),(r=a[1])&&t.push(new Oe(r,u,l,c,m)),(r=a[2])&&t.push(new Oe(r,s,m,u,d)),(r=a[3])&&t.push(new Oe(r,u,m,c,d))}n.push(o)}for(;o=n.pop();)e(o.node,o.x0,o.y0,o.x1,o.y1);return this}function db(e){return e[0]}function pb(e){return arguments.length?(this._x=e,this):this._x}function fb(e){return e[1]}function mb(e){return arguments.length?(this._y=e,this):this._y}function lr(e,t,n){var o=new yi(t??db,n??fb,NaN,NaN,NaN,NaN);return e==null?o:o.addAll(e)}function yi(e,t,n,o,a,r){this._x=e,this._y=t,this._x0=n,this._y0=o,this._x1=a,this._y1=r,this._root=void 0}function gp(e){for(var t={data:e.data},n=t;e=e.next;)n=n.next={data:e.data};return t}var Ne=lr.prototype=yi.prototype;Ne.copy=function(){var e=new yi(this._x,this._y,this._x0,this._y0,this._x1,this._y1),t=this._root,n,o;if(!t)return e;if(!t.length)return e._root=gp(t),e;for(n=[{source:t,target:e._root=new Array(4)}];t=n.pop();)for(var a=0;a<4;++a)(o=t.source[a])&&(o.length?n.push({source:o,target:t.target[a]=new Array(4)}):t.target[a]=gp(o));return e};Ne.add=Zv;Ne.addAll=eb;Ne.cover=tb;Ne.data=nb;Ne.extent=ob;Ne.find=ab;Ne.remove=rb;Ne.removeAll=sb;Ne.root=ib;Ne.size=lb;Ne.visit=cb;Ne.visitAfter=ub;Ne.x=pb;Ne.y=mb;var hb={value:()=>{}};function wi(){for(var e=0,t=arguments.length,n={},o;e<t;++e){if(!(o=arguments[e]+"")||o in n||/[\s.]/.test(o))throw new Error("illegal type: "+o);n[o]=[]}return new cr(n)}function cr(e){this._=e}function gb(e,t){return e.trim().split(/^|\s+/).map(function(n){var o="",a=n.indexOf(".");if(a>=0&&(o=n.slice(a+1),n=n.slice(0,a)),n&&!t.hasOwnProperty(n))throw new Error("unknown type: "+n);return{type:n,name:o}})}cr.prototype=wi.prototype={constructor:cr,on:function(e,t){var n=this._,o=gb(e+"",n),a,r=-1,s=o.length;if(arguments.length<2){for(;++r<s;)if((a=(e=o[r]).type)&&(a=$b(n[a],e.name)))return a;return}if(t!=null&&typeof t!="function")throw new Error("invalid callback: "+t);for(;++r<s;)if(a=(e=o[r]).type)n[a]=vp(n[a],e.name,t);else if(t==null)for(a in n)n[a]=vp(n[a],e.name,null);return this},copy:function(){var e={},t=this._;for(var n in t)e[n]=t[n].slice();return new cr(e)},call:function(e,t){if((a=arguments.length-2)>0)for(var n=new Array(a),o=0,a,r;o<a;++o)n[o]=arguments[o+2];if(!this._.hasOwnProperty(e))throw new Error("unknown type: "+e);for(r=this._[e],o=0,a=r.length;o<a;++o)r[o].value.apply(t,n)},apply:function(e,t,n){if(!this._.hasOwnProperty(e))throw new Error("unknown type: "+e);for(var o=this._[e],a=0,r=o.length;a<r;++a)o[a].value.apply(t,n)}};function $b(e,t){for(var n=0,o=e.length,a;n<o;++n)if((a=e[n]).name===t)return a.value}function vp(e,t,n){for(var o=0,a=e.length;o<a;++o)if(e[o].name===t){e[o]=hb,e=e.slice(0,o).concat(e.slice(o+1));break}return n!=null&&e.push({name:t,value:n}),e}var zn=0,Lo=0,Do=0,yp=1e3,ur,zo,dr=0,Xt=0,pr=0,Fo=typeof performance=="object"&&performance.now?performance:Date,wp=typeof window=="object"&&window.requestAnimationFrame?window.requestAnimationFrame.bind(window):function(e){setTimeout(e,17)};function xp(){return Xt||(wp(vb),Xt=Fo.now()+pr)}function vb(){Xt=0}function xi(){this._call=this._time=this._next=null}xi.prototype=ki.prototype={constructor:xi,restart:function(e,t,n){if(typeof e!="function")throw new TypeError("callback is not a function");n=(n==null?xp():+n)+(t==null?0:+t),!this._next&&zo!==this&&(zo?zo._next=this:ur=this,zo=this),this._call=e,this._time=n,_i()},stop:function(){this._call&&(this._call=null,this._time=1/0,_i())}};function ki(e,t,n){var o=new xi;return o.restart(e,t,n),o}function bb(){xp(),++zn;for(var e=ur,t;e;)(t=Xt-e._time)>=0&&e._call.call(void 0,t),e=e._next;--zn}function bp(){Xt=(dr=Fo.now())+pr,zn=Lo=0;try{bb()}finally{zn=0,wb(),Xt=0}}function yb(){var e=Fo.now(),t=e-dr;t>yp&&(pr-=t,dr=e)}function wb(){for(var e,t=ur,n,o=1/0;t;)t._call?(o>t._time&&(o=t._time),e=t,t=t._next):(n=t._next,t._next=null,t=e?e._next=n:ur=n);zo=e,_i(o)}function _i(e){if(!zn){Lo&&(Lo=clearTimeout(Lo));var t=e-Xt;t>24?(e<1/0&&(Lo=setTimeout(bp,Math.ceil(e-Fo.now()-pr)+1)),Do&&(Do=clearInterval(Do))):(Do||(dr=Fo.now(),Do=setInterval(yb,yp)),zn=1,wp(bp))}}function Ae(e){return function(){return e}}function Ct(e){return(e()-.5)*1e-6}function xb(e){return e.x+e.vx}function _b(e){return e.y+e.vy}function Tp(e){var t,n,o,a=1,r=1;typeof e!="function"&&(e=Ae(e==null?1:+e));function s(){for(var d,u=t.length,m,f,p,v,$,g,w=0;w<r;++w)for(m=lr(t,xb,_b).visitAfter(l),d=0;d<u;++d)f=t[d],$=n[f.index],g=$*$,p=f.x+f.vx,v=f.y+f.vy,m.visit(x);function x(E,T,H,te,de){var ne=E.data,xe=E.r,Y=$+xe;if(ne){if(ne.index>f.index){var C=p-ne.x-ne.vx,z=v-ne.y-ne.vy,G=C*C+z*z;G<Y*Y&&(C===0&&(C=Ct(o),G+=C*C),z===0&&(z=Ct(o),G+=z*z),G=(Y-(G=Math.sqrt(G)))/G*a,f.vx+=(C*=G)*(Y=(xe*=xe)/(g+xe)),f.vy+=(z*=G)*Y,ne.vx-=C*(Y=1-Y),ne.vy-=z*Y)}return}return T>p+Y||te<p-Y||H>v+Y||de<v-Y}}function l(d){if(d.data)return d.r=n[d.data.index];for(var u=d.r=0;u<4;++u)d[u]&&d[u].r>d.r&&(d.r=d[u].r)}function c(){if(t){var d,u=t.length,m;for(n=new Array(u),d=0;d<u;++d)m=t[d],n[m.index]=+e(m,d,t)}}return s.initialize=function(d,u){t=d,o=u,c()},s.iterations=function(d){return arguments.length?(r=+d,s):r},s.strength=function(d){return arguments.length?(a=+d,s):a},s.radius=function(d){return arguments.length?(e=typeof d=="function"?d:Ae(+d),c(),s):e},s}function kb(e){return e.index}function _p(e,t){var n=e.get(t);if(!n)throw new Error("node not found: "+t);return n}function Sp(e){var t=kb,n=m,o,a=Ae(30),r,s,l,c,d,u=1;e==null&&(e=[]);function m(g){return 1/Math.min(l[g.source.index],l[g.target.index])}function f(g){for(var w=0,x=e.length;w<u;++w)for(var E=0,T,H,te,de,ne,xe,Y;E<x;++E)T=e[E],H=T.source,te=T.target,de=te.x+te.vx-H.x-H.vx||Ct(d),ne=te.y+te.vy-H.y-H.vy||Ct(d),xe=Math.sqrt(de*de+ne*ne),xe=(xe-r[E])/xe*g*o[E],de*=xe,ne*=xe,te.vx-=de*(Y=c[E]),te.vy-=ne*Y,H.vx+=de*(Y=1-Y),H.vy+=ne*Y}function p(){if(s){var g,w=s.length,x=e.length,E=new Map(s.map((H,te)=>[t(H,te,s),H])),T;for(g=0,l=new Array(w);g<x;++g)T=e[g],T.index=g,typeof T.source!="object"&&(T.source=_p(E,T.source)),typeof T.target!="object"&&(T.target=_p(E,T.target)),l[T.source.index]=(l[T.source.index]||0)+1,l[T.target.index]=(l[T.target.index]||0)+1;for(g=0,c=new Array(x);g<x;++g)T=e[g],c[g]=l[T.source.index]/(l[T.source.index]+l[T.target.index]);o=new Array(x),v(),r=new Array(x),$()}}function v(){if(s)for(var g=0,w=e.length;g<w;++g)o[g]=+n(e[g],g,e)}function $(){if(s)for(var g=0,w=e.length;g<w;++g)r[g]=+a(e[g],g,e)}return f.initialize=function(g,w){s=g,d=w,p()},f.links=function(g){return arguments.length?(e=g,p(),f):e},f.id=function(g){return arguments.length?(t=g,f):t},f.iterations=function(g){return arguments.length?(u=+g,f):u},f.strength=function(g){return arguments.length?(n=typeof g=="function"?g:Ae(+g),v(),f):n},f.distance=function(g){return arguments.length?(a=typeof g=="function"?g:Ae(+g),$(),f):a},f}var Tb=1664525,Sb=1013904223,kp=4294967296;function Cb(){let e=1;return()=>(e=(Tb*e+Sb)%kp)/kp}function Pb(e){return e.x}function Mb(e){return e.y}var Eb=10,Ob=Math.PI*(3-Math.sqrt(5));function Cp(e){var t,n=1,o=.001,a=1-Math.pow(o,1/300),r=0,s=.6,l=new Map,c=ki(m),d=wi("tick","end"),u=Cb();e==null&&(e=[]);function m(){f(),d.call("tick",t),n<o&&(c.stop(),d.call("end",t))}function f($){var g,w=e.length,x;$===void 0&&($=1);for(var E=0;E<$;++E)for(n+=(r-n)*a,l.forEach(function(T){T(n)}),g=0;g<w;++g)x=e[g],x.fx==null?x.x+=x.vx*=s:(x.x=x.fx,x.vx=0),x.fy==null?x.y+=x.vy*=s:(x.y=x.fy,x.vy=0);return t}function p(){for(var $=0,g=e.length,w;$<g;++$){if(w=e[$],w.index=$,w.fx!=null&&(w.x=w.fx),w.fy!=null&&(w.y=w.fy),isNaN(w.x)||isNaN(w.y)){var x=Eb*Math.sqrt(.5+$),E=$*Ob;w.x=x*Math.cos(E),w.y=x*Math.sin(E)}(isNaN(w.vx)||isNaN(w.vy))&&(w.vx=w.vy=0)}}function v($){return $.initialize&&$.initialize(e,u),$}return p(),t={tick:f,restart:function(){return c.restart(m),t},stop:function(){return c.stop(),t},nodes:function($){return arguments.length?(e=$,p(),l.forEach(v),t):e},alpha:function($){return arguments.length?(n=+$,t):n},alphaMin:function($){return arguments.length?(o=+$,t):o},alphaDecay:function($){return arguments.length?(a=+$,t):+a},alphaTarget:function($){return arguments.length?(r=+$,t):r},velocityDecay:function($){return arguments.length?(s=1-$,t):1-s},randomSource:function($){return arguments.length?(u=$,l.forEach(v),t):u},force:function($,g){return arguments.length>1?(g==null?l.delete($):l.set($,v(g)),t):l.get($)},find:function($,g,w){var x=0,E=e.length,T,H,te,de,ne;for(w==null?w=1/0:w*=w,x=0;x<E;++x)de=e[x],T=$-de.x,H=g-de.y,te=T*T+H*H,te<w&&(ne=de,w=te);return ne},on:function($,g){return arguments.length>1?(d.on($,g),t):d.on($)}}}function Pp(){var e,t,n,o,a=Ae(-30),r,s=1,l=1/0,c=.81;function d(p){var v,$=e.length,g=lr(e,Pb,Mb).visitAfter(m);for(o=p,v=0;v<$;++v)t=e[v],g.visit(f)}function u(){if(e){var p,v=e.length,$;for(r=new Array(v),p=0;p<v;++p)$=e[p],r[$.index]=+a($,p,e)}}function m(p){var v=0,$,g,w=0,x,E,T;if(p.length){for(x=E=T=0;T<4;++T)($=p[T])&&(g=Math.abs($.value))&&(v+=$.value,w+=g,x+=g*$.x,E+=g*$.y);p.x=x/w,p.y=E/w}else{$=p,$.x=$.data.x,$.y=$.data.y;do v+=r[$.data.index];while($=$.next)}p.value=v}function f(p,v,$,g){if(!p.value)return!0;var w=p.x-t.x,x=p.y-t.y,E=g-v,T=w*w+x*x;if(E*E/c<T)return T<l&&(w===0&&(w=Ct(n),T+=w*w),x===0&&(x=Ct(n),T+=x*x),T<s&&(T=Math.sqrt(s*T)),t.vx+=w*p.value*o/T,t.vy+=x*p.value*o/T),!0;if(p.length||T>=l)return;(p.data!==t||p.next)&&(w===0&&(w=Ct(n),T+=w*w),x===0&&(x=Ct(n),T+=x*x),T<s&&(T=Math.sqrt(s*T)));do p.data!==t&&(E=r[p.data.index]*o/T,t.vx+=w*E,t.vy+=x*E);while(p=p.next)}return d.initialize=function(p,v){e=p,n=v,u()},d.strength=function(p){return arguments.length?(a=typeof p=="function"?p:Ae(+p),u(),d):a},d.distanceMin=function(p){return arguments.length?(s=p*p,d):Math.sqrt(s)},d.distanceMax=function(p){return arguments.length?(l=p*p,d):Math.sqrt(l)},d.theta=function(p){return arguments.length?(c=p*p,d):Math.sqrt(c)},d}function Mp(e){var t=Ae(.1),n,o,a;typeof e!="function"&&(e=Ae(e==null?0:+e));function r(l){for(var c=0,d=n.length,u;c<d;++c)u=n[c],u.vx+=(a[c]-u.x)*o[c]*l}function s(){if(n){var l,c=n.length;for(o=new Array(c),a=new Array(c),l=0;l<c;++l)o[l]=isNaN(a[l]=+e(n[l],l,n))?0:+t(n[l],l,n)}}return r.initialize=function(l){n=l,s()},r.strength=function(l){return arguments.length?(t=typeof l=="function"?l:Ae(+l),s(),r):t},r.x=function(l){return arguments.length?(e=typeof l=="function"?l:Ae(+l),s(),r):e},r}function Ep(e){var t=Ae(.1),n,o,a;typeof e!="function"&&(e=Ae(e==null?0:+e));function r(l){for(var c=0,d=n.length,u;c<d;++c)u=n[c],u.vy+=(a[c]-u.y)*o[c]*l}function s(){if(n){var l,c=n.length;for(o=new Array(c),a=new Array(c),l=0;l<c;++l)o[l]=isNaN(a[l]=+e(n[l],l,n))?0:+t(n[l],l,n)}}return r.initialize=function(l){n=l,s()},r.strength=function(l){return arguments.length?(t=typeof l=="function"?l:Ae(+l),s(),r):t},r.y=function(l){return arguments.length?(e=typeof l=="function"?l:Ae(+l),s(),r):e},r}var Nb=.01;function Ab(){let e=70,t=Sp([]).distance(()=>e),n=Pp().distanceMax(600).theta(1),[o,a]=[Mp(),Ep()],r=Tp(14),s=t.strength(),l=Cp([]).stop().alphaDecay(.03).velocityDecay(.45).force("links",t).force("charge",n).force("collide",r).force("x",o).force("y",a),c=0;function d(u){let m=vo(u),f=60*Math.sqrt(u.nodes.size)+80,p=new Map;m.forEach(([,$],g)=>{let w=2*Math.PI*g/m.length-Math.PI;for(let x of $)p.set(x,{x:1.5*f*Math.cos(w),y:f*Math.sin(w)})});let v=m.length>0;t.strength(v?.02:s),o.x($=>p.get($)?.x??0).strength(v?.2:.035),a.y($=>p.get($)?.y??0).strength(v?.2:.06),r.radius(u.nodes.size>60?14:44)}return{set(u,m){e=60+130*Math.min(1,6/(u.nodes.size+1)),n.strength(-2.2*e),l.nodes([...u.nodes.values()]),d(u),t.links([...u.links.values()].filter(f=>!f.goneAt)),c=Math.max(c,m?1:.25)},warm(u){c=Math.max(c,u)},tick(){return c<=Nb?!1:(l.alpha(c).tick(),c=l.alpha(),!0)},find:(u,m,f)=>l.find(u,m,f)}}var Op=.1,Db=4,Np=6,Lb=250,zb=50,Fb=.028,Ap=(e,t,n)=>Math.min(n,Math.max(t,e));function Dp(e,t,n){let o=e.getContext("2d"),a=Ab(),r=matchMedia("(prefers-reduced-motion: reduce)"),s={graph:t,view:{x:0,y:0,k:1},ratio:1,width:1,height:1,focus:null,selected:null,hovered:null,groups:[],byWeight:[],colors:di(e),font:"12px system-ui, sans-serif",inBits:!1,phase:0,isMoving:!1},l=0,c=!0,d=!1,u=!0,m=0,f=null,p=()=>{l||(l=requestAnimationFrame(v))};function v(){l=0;let C=!d&&a.tick();c&&$(C?.2:1),s.phase=performance.now()*Fb%jd,fi(o,s),e.dataset.moving=String(C),C?p():s.isMoving&&!d&&!r.matches&&!m&&(m=setTimeout(()=>{m=0,p()},zb))}function $(C){let[z,G,le,st]=[1/0,-1/0,1/0,-1/0];for(let{x:Ri,y:Bi}of t.nodes.values())z=Math.min(z,Ri),G=Math.max(G,Ri),le=Math.min(le,Bi),st=Math.max(st,Bi);if(z>G)return;let{width:xr,height:zi,view:Yt}=s,Fi=vo(t).length?150:80,pf=Math.min(Fi+100,.45*xr),_r=Ap(Math.min((xr-pf)/(G-z+1),(zi-Fi)/(st-le+1)),Op,1.4);Yt.k+=(_r-Yt.k)*C,Yt.x+=(xr/2-_r*(z+G)/2-Yt.x)*C,Yt.y+=(zi/2-_r*(le+st)/2-Yt.y)*C}function g(C,z,G){let{view:le}=s,st=Ap(le.k*G,Op,Db);le.x=C-(C-le.x)*st/le.k,le.y=z-(z-le.y)*st/le.k,le.k=st,c=!1,p()}let w=({offsetX:C,offsetY:z})=>({x:(C-s.view.x)/s.view.k,y:(z-s.view.y)/s.view.k});function x(C){let{x:z,y:G}=w(C),le=a.find(z,G,14+Np/s.view.k);return le&&Math.hypot(le.x-z,le.y-G)<=le.radius+Np/s.view.k?le:null}function E(C,z){e.classList.toggle("over-node",C!==null),C!==s.hovered&&(s.hovered=C,sr(s),p()),n.hover(C,z.offsetX,z.offsetY)}function T(C){if(!f)return;let z=Math.hypot(C.offsetX-f.fromX,C.offsetY-f.fromY);if(!(!f.isMoved&&z<4)){if(f.isMoved=!0,f.node){let{x:G,y:le}=w(C);Object.assign(f.node,d?{x:G,y:le}:{fx:G,fy:le}),a.warm(.2)}else s.view.x=f.viewX+C.offsetX-f.fromX,s.view.y=f.viewY+C.offsetY-f.fromY;c=!1,p()}}let H={pointermove(C){f?T(C):E(x(C),C)},pointerdown(C){C.button===0&&(f={node:x(C),fromX:C.offsetX,fromY:C.offsetY,viewX:s.view.x,viewY:s.view.y,isMoved:!1},C.pointerType!=="touch"&&e.setPointerCapture(C.pointerId))},pointerup(){f&&(f.isMoved||n.select(f.node),te())},pointercancel:()=>te(),pointerleave(C){E(null,C)},wheel(C){C.ctrlKey&&(C.preventDefault(),g(C.offsetX,C.offsetY,Math.exp(-C.deltaY/300)))}};function te(){f?.node&&(delete f.node.fx,delete f.node.fy),f=null}function de(){s.ratio=Math.min(2,devicePixelRatio||1),s.width=e.clientWidth,s.height=e.clientHeight,e.width=Math.round(s.width*s.ratio),e.height=Math.round(s.height*s.ratio),c&&$(1),fi(o,s)}function ne(){let C=performance.now()+(r.matches?4:1)*Lb;for(;performance.now()<C&&a.tick(););$(1)}let xe=new AbortController;for(let[C,z]of Object.entries(H))e.addEventListener(C,z,{passive:!1,signal:xe.signal});let Y=new ResizeObserver(de);return Y.observe(e),{read(C){if(Id(t),C){let z=u&&t.nodes.size>0;a.set(t,z),z&&ne(),u=t.nodes.size===0,t.nodes.has(s.selected?.id??"")||(s.selected=null)}qd(s),p()},setBits(C){s.inBits=C,p()},setStill(C){d=C,p()},setFocus(C,z){s.selected=C,s.focus=z,sr(s),p()},recolor(){s.colors=di(e),p()},zoom:C=>g(s.width/2,s.height/2,C),fit(){c=!0,$(1),p()},close(){cancelAnimationFrame(l),clearTimeout(m),Y.disconnect(),xe.abort()}}}var fr={self:"This machine",connected:"Connected",reachable:"Reachable",lost:"Lost"};function Rb({at:e}){let{node:t,x:n,y:o}=e,a=t.links.map(r=>r.data.rtt_ms).filter(r=>r!=null);return i`
<div class="tip" aria-hidden="true" style=${{left:`${n+14}px`,top:`${o+14}px`}}>
<strong>${rt(t)}</strong>
<span>${fr[gt(t)]??gt(t)} · ${Z(t.degree,"link")}</span>
${t.data.free!=null&&i`<span>${P(t.data.free)} free, disk ${Math.round(100*Tn(t))} % full</span>`}
${a.length>0&&i`<span>nearest ${Ce(Math.min(...a))}</span>`}
${t.data.uptime_s!=null&&i`<span>up for ${Te(t.data.uptime_s)}</span>`}
</div>`}var Bb=()=>i`
<div class="legend">
<ul aria-label="Machines">
<li><span class="node-mark ring"></span>how full the disk is</li>
${Object.entries(fr).map(([e,t])=>i`
<li key=${e}><span class=${`node-mark ${e}`}></span>${t}</li>`)}
</ul>
<ul aria-label="Links">
<li><span class="swatch moving"></span>data on its way</li>
${Object.entries(Vc).map(([e,t])=>i`
<li key=${e} title=${t}><span class=${`swatch ${e}`}></span>${e}</li>`)}
</ul>
</div>`;function Ib(e,t){return t?new Set(wo.value.filter(n=>xo(n,t))):e?new Set([e,...e.links.map(n=>$o(n,e))]):null}function jb(){let e=wo.value,t=n=>e.filter(o=>gt(o)===n).length;return`${Z(e.length,"machine")}, ${Z(Ee.links.size,"link")}; ${t("connected")} connected to this one, ${t("lost")} lost. The table below has the same data.`}function Hb(e,t,n,o){S(()=>{if(!e.current)return;let a=Dp(e.current,Ee,{select:o,hover:(s,l,c)=>n(s&&{node:s,x:l,y:c})});t.current=a,a.read(!0);let r=matchMedia("(prefers-color-scheme: dark)");return r.addEventListener("change",a.recolor),()=>{r.removeEventListener("change",a.recolor),a.close()}},[])}function qb({view:e}){let t=(n,o,a)=>i`
<button type="button" class="button small square" aria-label=${o}
title=${o} onClick=${a}><${se} name=${n} /></button>`;return i`
<div class="card-head">
<h2 id="topology-title">Machines</h2>
<span class="spring"></span>
<label class="offscreen" for="topology-search">Search machines</label>
<input id="topology-search" class="search" type="search" autocomplete="off"
placeholder="Name or id" value=${Na.value}
onInput=${B(n=>{Na.value=n})} />
<span class="tool-group">
${t("minus","Zoom out",()=>e.current?.zoom(1/1.4))}
${t("plus","Zoom in",()=>e.current?.zoom(1.4))}
${t("fit","Fit the picture",()=>e.current?.fit())}
</span>
<button type="button" class="button small" aria-pressed=${String(Ye.value)}
title="The picture stands still"
onClick=${()=>du(!Ye.value)}>
${Ye.value?"Go on":"Pause"}</button>
</div>`}function Lp({selected:e,onSelect:t}){let n=Se(null),o=Se(null),a=Se(yo.value),[r,s]=M(null),l=Ht.value;return Hb(n,o,s,t),S(()=>{o.current?.read(a.current!==yo.value),a.current=yo.value},[Ke.value]),S(()=>o.current?.setFocus(e,Ib(e,l)),[e,l,Ke.value]),S(()=>o.current?.setStill(Ye.value),[Ye.value]),S(()=>o.current?.setBits(X.value==="bits"),[X.value]),S(()=>o.current?.recolor(),[un.value]),i`
<${qb} view=${o} />
<div class="picture">
<canvas ref=${n} role="img" aria-label=${jb()}></canvas>
${r&&Ee.nodes.has(r.node.id)&&i`<${Rb} at=${r} />`}
${Ye.value&&i`<span class="pill picture-note">Paused${Oa.value?` at ${new Date(Oa.value).toLocaleTimeString()}`:""}</span>`}
</div>
<${Bb} />`}var Ti=e=>We("machines",e?.id),mr=(e,t)=>e==null?"not told":t(e),Gb=({of:e,isPeer:t})=>i`
<dl class="facts tight">
${!t&&i`
<${k} name="Id"><${qe} text=${e.id} what="Node id" /></${k}>`}
<${k} name="Version">${_(e.data.version)||"not told"}</${k}>
<${k} name="Up for">${mr(e.data.uptime_s,Te)}</${k}>
<${k} name="Files">${mr(e.data.blobs,fe)}</${k}>
<${k} name="Holds"><span title=${W(e.data.bytes)}>${mr(e.data.bytes,P)}</span></${k}>
<${k} name="Free"><span title=${W(e.data.free)}>${mr(e.data.free,P)}</span></${k}>
${e.data.site&&i`<${k} name="Site">${_(e.data.site)}</${k}>`}
</dl>`,Ub=({of:e})=>i`
<div class="card-head"><h2 class="file-name">${rt(e)}</h2>
<span class="state">${fr[gt(e)]??gt(e)}</span></div>
${e.data.state==="self"&&i`<div class="action-row">
<a class="button small" href=${R("node")}>More about this machine</a></div>`}`;function Wb(){let{id:e}=N.value;S(()=>e===U.value?.id?void 0:sc(),[e]);let t=Ee.nodes.get(e),n=e!==U.value?.id&&(!t||(je.value??[]).some(o=>o.id===e));return i`
<${En} label="The chosen machine" closeHref=${R("machines")}>
<div class="details" data-id=${e}>
${n?i`<${cp} />`:t&&i`<${Ub} of=${t} />`}
${t&&i`<${Gb} of=${t} isPeer=${n} />`}
${t&&t.links.length>0&&i`
<section><h3>Links</h3>
<${Ud} node=${t} at=${Ke.value} onSelect=${Ti} /></section>`}
</div>
</${En}>`}function Vb(){let[e,t]=M("machines");S(ic,[]);let n=(o,a)=>i`
<button type="button" class="button small" aria-pressed=${String(o===e)}
onClick=${()=>t(o)}>${a}</button>`;return i`
<section class="card table-card" aria-label="Table of the machines">
<div class="card-head">
<div class="segments" role="group" aria-label="Rows of the table">
${n("machines","Machines")}
${n("links",`Links (${Aa.value.length})`)}
${n("discovery","How they are found")}
</div>
<span class="spring"></span>
${e==="machines"&&i`<${fp} />`}
<${I} text=${L("GET",{machines:h.peers(),links:h.topology(),discovery:h.discovery()}[e])} what="Curl command" label="curl" />
</div>
${e==="machines"&&i`<${mp} /><${hp} />`}
${e==="links"&&i`<${Wd} onSelect=${Ti} />`}
${e==="discovery"&&i`<${Ld} />`}
</section>`}function zp(){S(uu,[]),S(Ve,[]);let e=Ee.nodes.get(N.value.id)??null;return i`
<main class="page machines-page" id="main" tabindex="-1">
${bo.value&&i`
<${F} problem=${bo.value}
doing="Reading the topology:" onRetry=${As} />`}
${wo.value.length>0&&i`
<section class="card picture-card" aria-labelledby="topology-title">
<${Lp} selected=${e} onSelect=${Ti} />
</section>`}
<${Vb} />
${N.value.id&&i`<${Wb} key=${D(N.value.id)} />`}
</main>`}var Kb=.95,Jb=36e5,Si=3;function Ro(e){let t=e.used-e.by.cache.bytes,n=t+e.free;return{kept:t,room:n,isFull:t>Kb*n}}var Xb={not_found:"no machine has it",timeout:"no machine that has it answered",unreachable:"no machine that has it could be reached",no_space:"the disk is full",mismatch:"the bytes that came were wrong"},Fp=100;function Bo(e){let t=Xb[e?.code??""]??_(e?.detail).split(";")[0];return t.length>Fp?`${t.slice(0,Fp)}…`:t||"no reason was given"}function Yb(e){let t=e.slice(0,Si).map(_);return e.length>Si&&t.push(`${e.length-Si} more`),t.length<2?t.join(""):`${t.slice(0,-1).join(", ")} and ${t.at(-1)}`}function Qb({node:e}){return e.p2p_state==="failed"?[{tone:"bad",text:`This machine cannot reach others: ${_(e.p2p?.error)||"its p2p engine failed"}.`,action:"See why",href:"#/node"}]:e.p2p_state==="stopped"?[{tone:"warn",text:"P2p is stopped: no machine can reach this one.",action:"Start p2p",run:"startP2p"}]:[]}var Rp=/^(localhost$|127\.|\[::1\])/,Zb=({node:e,host:t})=>e.http_protected===!1&&!Rp.test(t)&&e.http_listening.some(n=>!Rp.test(n))?[{tone:"warn",text:"There is no password: whoever opens this page may do everything.",action:"See how to set one",href:"#/node"}]:[],Bp=({parts:e},t)=>(e??[]).filter(n=>n.state===t&&!["p2p","images"].includes(n.name)).map(n=>({tone:t==="failed"?"bad":"warn",text:`${n.name}: ${_(n.text)}`,action:"See why",href:"#/node"})),ey=({parts:e})=>(e??[]).filter(t=>t.name==="images"&&t.state!=="well").map(t=>({tone:"warn",text:`The image ${_(t.text)}.`,action:"See the images",href:"#/images"}));function ty({storage:e}){return!e||!Ro(e).isFull?[]:[{tone:"warn",text:`Almost full: ${P(e.free)} free.`,action:"See the files",href:"#/files"}]}function ny({machines:e}){let t=(e??[]).filter(o=>!o.connected&&!o.self);return t.length?[{tone:"warn",text:`${Yb(t.map(o=>o.name||o.id.slice(0,10)))} ${t.length===1?"does":"do"} not answer.`,action:"See the machines",href:t.length===1?`#/machines/${t[0].id}`:"#/machines"}]:[]}function oy({transfers:e,now:t}){let n=e??[],o=n.filter(a=>a.state==="failed"&&a.ended&&t-Date.parse(a.ended)<Jb&&!n.some(r=>r.hash===a.hash&&r.created>a.created));return o.length?[{tone:"warn",action:"See the transfers",href:"#/transfers/failed",text:o.length===1?`${V(o[0])} did not arrive: ${Bo(o[0].error)}.`:`${o.length} transfers failed within the last hour.`}]:[]}var Ip=e=>[...Qb(e),...Zb(e),...Bp(e,"failed"),...ty(e),...ny(e),...ey(e),...oy(e),...Bp(e,"degraded")];function jp({machines:e,transfers:t,storage:n}){let o=(t??[]).filter(a=>a.state==="running").length;return[e&&Z(e.length,"machine"),o>0&&Z(o,"transfer"),n&&`${P(n.free)} free`].filter(Boolean).join(", ")}var Ci=b(null),hr=b(null);async function Pi(){try{Ci.value=(await y("GET",h.config())).items,hr.value=null}catch(e){hr.value=O(e)}}var ay={default:"by default",cluster:"from the cluster",file:"from the file",env:"from the environment",flag:"by a flag"},ry=/^(data_dir|(node|cluster|http|p2p|discovery|access)\.)/,sy=e=>U.value?.cluster?.state==="member"&&!ry.test(e.name)&&(e.source==="default"||e.source==="cluster"),iy=1e3;async function ly({name:e,text:t,next:n,help:o,default:a}){let r=await ae({title:e,confirm:"Change",body:i`
<p>${o}</p>
<div class="field"><label for="setting">Value</label>
<input id="setting" type="text" name="value" autocomplete="off" placeholder=${a}
value=${n??t} /></div>
<div class="field"><label for="setting-at">Where</label>
<select id="setting-at" name="at"><option value="">this machine</option>
<option value="all">all machines of the cluster</option></select></div>`});if(!r)return;let s=r.at?null:`id=${U.value?.id}`;try{let l=await y("PATCH",h.sharedSettings(),{label:s,values:{[e]:r.value.trim()||null}});j(`${e} ${l.at_start.length?"changes when firnd starts again":"is changed"}`),setTimeout(Pi,iy)}catch(l){q(l,e)}}var cy=({of:e})=>i`
<tr class=${e.source==="default"?"":"is-set"}>
<th scope="row"><code>${e.name}</code><span class="sub muted">${e.help}</span></th>
<td><code class="wrap">${_(e.text)||"–"}</code>${e.next&&i`
<span class="sub muted">${e.next} after a restart</span>`}${sy(e)&&i`
${" "}<button type="button" class="button small" aria-label=${`Change ${e.name}`}
onClick=${()=>ly(e)}>Change</button>`}</td>
<td class="second muted">${ay[e.source]}${e.where&&i`<br />${_(e.where)}`}</td>
</tr>`;function Hp(){let[e,t]=M(""),[n,o]=M(!1);S(()=>{Pi()},[]);let a=e.trim().toLowerCase(),r=(Ci.value??[]).filter(s=>(n||a||s.source!=="default")&&`${s.name} ${s.help}`.toLowerCase().includes(a));return i`
<section class="card settings-card" aria-labelledby="settings-title">
<div class="card-head">
<h2 id="settings-title">Settings</h2>
<span class="spring"></span>
<label class="offscreen" for="settings-search">Search settings</label>
<input id="settings-search" class="search" type="search" autocomplete="off"
placeholder="Name or purpose" value=${e} onInput=${B(t)} />
<button type="button" class="button small" aria-pressed=${String(n)}
onClick=${()=>o(!n)}>All</button>
<${I} text=${L("GET",h.config())} what="Curl command" label="curl" />
</div>
${hr.value&&i`<${F} problem=${hr.value}
doing="Reading the settings:" onRetry=${Pi} />`}
${r.length>0?i`
<table class="table settings">
<caption class="offscreen">Settings</caption>
<thead><tr><th scope="col">Setting</th><th scope="col">Value</th>
<th scope="col" class="second">Origin</th></tr></thead>
<tbody>${r.map(s=>i`<${cy} key=${s.name} of=${s} />`)}</tbody>
</table>`:Ci.value&&i`
<p class="muted">${a?"No setting is like that.":"All settings have their defaults. “All” shows them."}</p>`}
</section>`}var uy=({n:e})=>i`
<dl class="facts">
<${k} name="Id"><${qe} text=${e.id} what="Node id" /></${k}>
<${k} name="Ticket"><${qe} text=${e.ticket} what="Node ticket" /></${k}>
${e.endpoint_ticket&&i`
<${k} name="Ticket for iroh 1.x">
<${qe} text=${e.endpoint_ticket} what="Endpoint ticket" /></${k}>`}
<${k} name="Addresses">
${e.addresses.length?i`
<ul class="plain-list">
${e.addresses.map(t=>i`<li><code>${t}</code></li>`)}
</ul>`:i`<span class="muted">none that others can reach</span>`}</${k}>
<${k} name="Up for">${Te(Qc())}</${k}>
<${k} name="Version">${e.version}</${k}>
<${k} name="Data"><code class="wrap">${e.data_dir}</code></${k}>
</dl>`;function dy(){let e=U.value;return i`
<section class="card node-card" aria-labelledby="node-title">
<div class="card-head">
<h2 id="node-title">This machine</h2>
<span class="spring"></span>
<${I} text=${L("GET",h.node())} what="Curl command"
label="curl" />
</div>
${He.value&&!e&&i`
<${F} problem=${He.value} doing="Reading the node:"
onRetry=${dt} />`}
${e&&i`<${uy} n=${e} />`}
${!e&&!He.value&&i`<p class="muted">Reading…</p>`}
</section>`}var py={running:["good","Running"],stopped:["","Stopped"],failed:["bad","Failed"],disabled:["","Switched off"],unknown:["","Unknown"]},fy=e=>ae({title:"Stop the p2p engine?",confirm:"Stop p2p",danger:!0,body:i`<p>${Z(e,"connection")} and all running transfers are stopped.
Blobs stay, and this page continues to work. A restart of firnd starts the engine
again.</p>`});function my({state:e}){let[t,n]=M(!1),o=e==="running";return e==="disabled"?i`<span class="muted">by the setting p2p.enabled</span>`:i`
<button type="button" class="button small" disabled=${t} onClick=${async()=>{if(!(o&&!await fy(U.value?.peers?.connected??0))){n(!0);try{await Ea(!o),j(o?"p2p is stopped":"p2p is running")}catch(r){q(r,o?"Stopping p2p":"Starting p2p")}n(!1)}}}>
${t?"Wait…":o?"Stop p2p":"Start p2p"}</button>`}var hy=({part:e})=>i`
<li class="part" data-name=${e.name}>
<span class=${`state ${e.state==="failed"?"bad":"warn"}`}>
${e.state==="failed"?"Failed":"Degraded"}</span>
<span><strong>${e.name}</strong>: ${_(e.text)}</span>
</li>`;function gy(){if(be.value)return null;if(go.value)return i`<${F} problem=${go.value}
doing="Checking the parts:" />`;if(!_n.value)return i`<p class="muted">Checking…</p>`;let e=_n.value.filter(t=>t.state!=="well");return e.length?i`<ul class="parts" aria-label="Parts that are not well">
${e.map(t=>i`<${hy} key=${t.name} part=${t} />`)}</ul>`:i`<p><span class="state good">All parts are well</span></p>`}var $y=({n:e})=>{let t=[...e.p2p?.not_bound??[],...e.http_not_bound??[]];return t.length>0&&i`
<ul class="parts" aria-label="Addresses that could not be bound">
${t.map(n=>i`<li class="part" key=${n}>
<span class="state warn">Not bound</span><span>${_(n)}</span></li>`)}</ul>`},vy=({n:e})=>e.cluster?.state==="none"&&e.p2p_state==="running"&&i`
<p><span class="state warn">No cluster</span> Any node on the local network may write the
shared documents. <code>firn cluster new</code> makes a cluster of your machines.</p>`,by=({n:e})=>e.http_protected===!1&&i`
<p><span class="state warn">No password</span> Whoever reaches this page may do everything.
${" "}<code>sudo firn passwd</code> sets one.</p>`;function yy(){S(Ma,[]),S(Ca,[]);let e=U.value;if(!e)return null;let t=be.value?"unknown":e.p2p_state,[n,o]=py[t]??["",t];return i`
<section class="card health-card" aria-labelledby="health-title">
<div class="card-head">
<h2 id="health-title">Network</h2>
<span class="spring"></span>
<${I} text=${L("GET",h.readyz())} what="Curl command"
label="curl" />
</div>
<dl class="facts">
<${k} name="P2p engine"><span class="switch-row">
<span class=${`state ${n}`} data-p2p=${t}>${o}</span>
${!be.value&&i`<${my} state=${e.p2p_state} />`}</span></${k}>
${e.peers&&i`
<${k} name="Peers"><a href=${R("machines")}>
<strong class="num">${e.peers.connected}</strong> connected</a>
<span class="muted"> of ${e.peers.known} known</span></${k}>`}
</dl>
${e.p2p?.error&&i`<p class="transfer-error">${_(e.p2p.error)}</p>`}
<${gy} />
<${$y} n=${e} />
<${vy} n=${e} />
<${by} n=${e} />
</section>`}function wy(){S(kn,[]);let e=pt.value;if(!e)return null;let t=e.by.cache.bytes,{kept:n,room:o,isFull:a}=Ro(e);return i`
<section class="card storage-card" aria-labelledby="storage-title">
<div class="card-head">
<h2 id="storage-title">Storage</h2>
<span class="spring"></span>
<${I} text=${L("GET",h.storage())} what="Curl command"
label="curl" />
</div>
<p><strong class="num" title=${W(e.free)}>${P(e.free)}</strong> free${" "}
<span class="muted">of ${P(o)}</span></p>
<progress class="bar" max="100" value=${100*n/(o||1)}
aria-label="Storage in use" />
<dl class="facts">
<${k} name="Blobs"><span title=${W(e.used)}>${P(e.used)}</span>${" "}
<span class="muted">in ${Z(e.blobs.blobs,"blob")}</span></${k}>
${t>0&&i`
<${k} name="By-products"><span title=${W(t)}>${P(t)}</span>${" "}
<span class="muted">are deleted when room is needed</span></${k}>`}
${e.quota>0&&i`<${k} name="Quota">${P(e.quota)}</${k}>`}
</dl>
${a&&i`<p><span class="state warn">Almost full</span> Delete blobs${e.quota>0?", or raise the setting store.quota":""}.</p>`}
</section>`}var qp=()=>i`
<main class="page node-page" id="main" tabindex="-1">
<${dy} />
<div class="side"><${yy} /><${wy} /></div>
<${Hp} />
</main>`;var Io=e=>e?Date.parse(e):0;function xy(e){let t=e.state==="completed",n=t&&e.size?`, ${P(e.size)}`:"";return{key:e.id,at:Io(e.ended),tone:t?"good":"bad",who:V(e),text:t?`arrived${n}`:`did not arrive: ${Bo(e.error)}`,href:t?`#/files/${e.hash}`:"#/transfers/failed"}}var _y=(e,t)=>({key:e.id,at:Io(e.ended),tone:"",who:_(t(e.peer))||D(e.peer),text:`took ${V(e)}`,href:`#/machines/${e.peer}`});function ky(e){let t=e.state==="connected",n=Math.max(...e.addresses.map(o=>Io(o.last_ok)),0);return{key:e.id,at:!t&&n||Io(e.since),tone:t?"":"bad",who:_(e.name)||D(e.id),text:t?"connected":"is gone",href:`#/machines/${e.id}`}}var Ty=e=>({key:e.hash,at:Io(e.added),tone:"",who:V(e),text:"was added",href:`#/files/${e.hash}`}),Sy=[["was added","and another were added","and others were added"],["connected","and another connected","and others connected"]],Cy=6e5;function Py(e,t){let n=e.at(-1),o=Sy.find(([r])=>r===t.text)??[],a=o.indexOf(n?.text??"");return!n||a<0||n.at-t.at>Cy?[...e,t]:[...e.slice(0,-1),{...n,text:o[a+1]??o[a]}]}function Gp({transfers:e,uploads:t,peers:n,blobs:o,nameOf:a},r){let s=e.filter(u=>u.state==="completed"||u.state==="failed"),l=new Set(e.map(u=>u.hash)),c=[...s.filter(u=>u.state==="failed"||u.bytes_fetched>0).map(xy),...t.filter(u=>u.state==="completed"&&u.name).map(u=>_y(u,a)),...n.filter(u=>u.version&&(u.state!=="connecting"||u.last_error)).map(ky),...o.filter(u=>u.state==="complete"&&!l.has(u.hash)).map(Ty)].filter(u=>u.at>0).sort((u,m)=>m.at-u.at),d=new Set;return c.filter(({who:u,text:m})=>{let f=`${u} ${m}`;return!d.has(f)&&d.add(f)}).reduce(Py,[]).slice(0,r)}var jo=600,Pt=120;function Up(e,t){let n=jo/Math.max(1,e.length-1),o=!1;return e.map((a,r)=>{let s=o;if(o=a!=null,a==null)return"";let l=Pt-1-a/t*(Pt-4);return`${s?"L":"M"}${(r*n).toFixed(1)} ${l.toFixed(1)}`}).join("")}function My(e,t){let n=t?125:1024,o=t?1/8:1;for(;e/o>=n*(t?8:1);)o*=t?1e3:1024;return([1,2,5,10,20,50,100,200,500,1e3,2e3].find(r=>r*o>=e)??2e3)*o}var Wp=e=>Math.max(0,...e.map(t=>t??0));function gr({received:e,sent:t,span:n,limit:o=0,isSmall:a}){let r=X.value==="bits",s=u=>Ue(u,r),l=Math.max(Wp(e),Wp(t)),c=My(Math.max(l,o&&o<3*l?o:0,1e3),r),d=o>0&&o<=c?Pt-1-o/c*(Pt-4):-1;return i`
<figure class=${`traffic ${a?"is-small":""}`}>
<svg viewBox=${`0 0 ${jo} ${Pt}`} preserveAspectRatio="none" role="img"
aria-label=${`In and out of ${n}: ${s(e.at(-1))} in, ${s(t.at(-1))} out now, ${s(l)} at most`}>
${!a&&[.5,1].map(u=>i`
<path class="traffic-line" d=${`M0 ${Pt-1-u*(Pt-4)}H${jo}`} />`)}
<path class="traffic-base" d=${`M0 ${Pt-1}H${jo}`} />
${d>=0&&i`<path class="traffic-limit" d=${`M0 ${d}H${jo}`} />`}
<path class="traffic-out" d=${Up(t,c)} />
<path class="traffic-in" d=${Up(e,c)} />
</svg>
${!a&&i`
<span class="traffic-top num" aria-hidden="true">${s(c)}</span>
<span class="traffic-mid num" aria-hidden="true">${s(c/2)}</span>
<figcaption>
<span><i class="key in"></i>Received <strong class="num">${s(e.at(-1))}</strong></span>
<span><i class="key out"></i>Sent <strong class="num">${s(t.at(-1))}</strong></span>
${o>0&&i`<span><i class="key limit"></i>Limit <strong class="num">${s(o)}</strong></span>`}
<span class="spring"></span><span class="muted">${n}</span>
</figcaption>`}
</figure>`}function Ho(e,t,n){let o=e[t].slice(-n).map(a=>a==null?null:a/e.step_s);return[...Array(Math.max(0,n-o.length)).fill(null),...o]}var Mt=({name:e,href:t,id:n,children:o})=>i`
<section class=${`card tile ${n}-tile`} aria-labelledby=${`tile-${n}`}>
<h2 id=${`tile-${n}`}><a href=${t}>${e}</a></h2>
${o??i`<p class="muted">Reading…</p>`}
</section>`;function Ey(){let e=pt.value,{kept:t,room:n,isFull:o}=e?Ro(e):{kept:0,room:0,isFull:!1};return i`
<${Mt} name="Storage" href=${R("files")} id="storage">${e&&i`
<p class="figure"><strong class="num" title=${W(e.free)}>${P(e.free)}</strong> free</p>
<progress class=${`bar ${o?"bad":""}`} max="100" value=${100*t/(n||1)}
aria-label="Storage in use" />
<p class="muted">${P(t)} of ${P(n)}${e.quota>0&&", by the quota"}</p>`}
</${Mt}>`}function Oy(){S(ia,[]);let e=an.value,t=X.value==="bits",n=r=>e?Ho(e.seconds,r,120):[],[o,a]=[n("in"),n("out")];return i`
<${Mt} name="Network now" href=${R("transfers")} id="network">${e&&i`
<p class="figure"><span title="Received">↓ <strong class="num">${De(o.at(-1)??0,t)}</strong></span>${" "}
<span title="Sent">↑ <strong class="num">${De(a.at(-1)??0,t)}</strong></span></p>
<${gr} received=${o} sent=${a} span="the last 2 minutes" isSmall />`}
</${Mt}>`}var Ny=60;function Ay(){let e=jt.value,t=(e??[]).filter(n=>!n.connected).length;return i`
<${Mt} name="Machines" href=${R("machines")} id="machines">${e&&i`
<p class="figure"><strong class="num">${e.length}</strong> ${e.length===1?"machine":"machines"}</p>
<ul class="dots" aria-label="Machines">${e.slice(0,Ny).map(n=>i`
<li key=${n.id}><a class=${`machine-dot ${n.self?"self":n.connected?"":"gone"}`}
href=${R("machines",n.id)}
title=${`${_(n.name)||D(n.id)}${n.connected?"":": no answer"}`}>
<span class="offscreen">${_(n.name)||D(n.id)}</span></a></li>`)}</ul>
<p class="muted">${be.value?"not known now":e.length===1?"no other one yet":t?`${Z(t,"does","do")} not answer`:"all connected"}</p>`}
</${Mt}>`}function Dy(){let e=Qe(["running"]),t=e.reduce((o,a)=>o+a.rate_bps,0),n=e.reduce((o,a)=>o+(a.size??0)-a.bytes_done,0);return t>0&&n>0?n/t:null}function Ly(){let e=Qe(["running"]).length,t=Qe(["queued","paused"]).length,n=Dy();return i`
<${Mt} name="Transfers" href=${R("transfers")} id="transfers">${$e.value&&i`
<p class="figure"><strong class="num">${e}</strong> running</p>
<p class="muted">${t>0&&`${Z(t,"waits","wait")}`}${t>0&&n!=null&&", "}${n!=null&&`${Te(n)} left`}${!t&&n==null&&(e?"just begun":"nothing is on its way")}</p>`}
</${Mt}>`}var Vp=()=>i`
<div class="tiles"><${Ey} /><${Oy} /><${Ay} /><${Ly} /></div>`;var zy=["low","normal","high","critical"];async function vr(e,t,n){try{return await ql(e.id,t),!0}catch(o){return q(o,n),!1}}async function Yp(e){try{await y("DELETE",h.transfer(e.id))}catch(t){q(t,"Cancelling")}}var Fy=32;async function Qp(e){let{hash:t,format:n,tag:o,keep:a,priority:r,max_bps:s,base:l}=e,c=e.sources.slice(0,Fy).map(u=>u.peer),d=Object.entries({tag:o,keep:a,base:l}).filter(([,u])=>u);try{zt(await y("POST",h.transfers(),{hash:t,format:n,priority:r,max_bps:s,peers:c,...Object.fromEntries(d)})),We("transfers")}catch(u){q(u,"Trying again")}}var Zp=e=>ge(e)&&e.state!=="completed",Fn=(e,t,n)=>vr(e,{state:t},n),$r=(e,t)=>vr(e,{position:t},"Changing the order");async function Ry(e){let t=await ae({title:"Limit this transfer",confirm:"Set limit",body:i`
<p>The highest speed of <strong>${V(e)}</strong>, also while the
limits of the node allow more. ${Tt}</p>
<${_t} id="cap" name="cap" label="At most"
value=${Kt(e.max_bps,X.value==="bits")} />`});if(!t)return;let n=at(t.cap);n==null?q({message:"this is no speed",hint:Tt},t.cap):await vr(e,{max_bps:n},"Limiting the transfer")&&j(n?`${V(e)}: at most ${Kt(n)}`:`${V(e)}: no limit of its own`)}function By({t:e}){let t=e.state==="paused";return i`
<button type="button" class="button small"
aria-label=${`${t?"Resume":"Pause"} the transfer of ${V(e)}`}
onClick=${()=>t?Fn(e,"running","Resuming"):Fn(e,"paused","Pausing")}>${t?"Resume":"Pause"}</button>`}var Oi=({value:e,label:t,id:n,onChange:o,className:a="narrow"})=>i`
<select id=${n} class=${a} aria-label=${t} value=${e}
onChange=${B(r=>o(r))}>
${zy.map(r=>i`
<option key=${r} value=${r} selected=${r===e}>${r}</option>`)}
</select>`;function Iy({t:e}){let t=n=>vr(e,{priority:n},"Changing the priority");return i`
<${Oi} value=${e.priority} onChange=${t}
label=${`Priority of ${V(e)}`} />`}function jy(e){let{position:t}=e;if(e.state!=="queued"||!t)return[];let n={label:"One place down",run:()=>$r(e,t+1)};return t===1?[n]:[{label:"First in the queue",run:()=>$r(e,1)},{label:"One place up",run:()=>$r(e,t-1)},n]}var Hy=e=>e.next_attempt?[{label:"Try again now",run:()=>Fn(e,"running","Trying again")}]:[],qy=e=>[...ge(e)?[]:[e.state==="paused"?{label:"Resume",run:()=>Fn(e,"running","Resuming")}:{label:"Pause",run:()=>Fn(e,"paused","Pausing")},...Hy(e),{label:"Limit the speed…",run:()=>Ry(e)},...jy(e)],...Zp(e)?[{label:"Try again",run:()=>Qp(e)}]:[],{label:"Copy hash",run:()=>ue(e.hash,"Hash")},...dn.value==="hidden"?[]:[{label:"Copy curl: watch",run:()=>ue(L("GET",`${h.transfer(e.id)}/events`).replace("curl ","curl -N "),"Curl command")}],...ge(e)?[]:[{label:"Cancel",danger:!0,run:()=>Yp(e)}]];function br(){let e=Qe(["running","queued"]),t=e.length>0,n=t?e:Qe(["paused"]),o=()=>n.forEach(a=>Fn(a,t?"paused":"running",t?"Pausing":"Resuming"));return n.length>0&&i`
<button type="button" class="button small" onClick=${o}>
${t?"Pause all":"Resume all"}</button>`}var Gy={idle:"Not asked yet",connecting:"Connecting",active:"Sending",done:"Done",failed:"Dropped"},Uy={active:"busy",done:"good",failed:"bad"};function Wy({source:e,all:t}){let n=_(Pe(e.peer))||D(e.peer),o=t>0?lt(e.bytes,t):0,a=e.state==="active"&&e.rate_bps>0;return i`
<li class="transfer-source" data-peer=${e.peer}>
<a class="source-name" href=${R("peers",e.peer)} title=${e.peer}>${n}</a>
<span class=${`state ${Uy[e.state]??""}`}>${Gy[e.state]??e.state}</span>
<span class="num source-bytes" title=${W(e.bytes)}>${P(e.bytes)}</span>
<span class="source-share"><${ft} percent=${o}
label=${`Share of ${n}`} /><span class="num">${o} %</span></span>
<span class="num source-rate">${a?De(e.rate_bps,X.value==="bits"):""}</span>
${e.error&&i`<span class="source-error">${ut(e.error.detail)}</span>`}
</li>`}var Vy=({sources:e})=>{let t=e.reduce((n,o)=>n+o.bytes,0);return e.length>0&&i`
<ul class="sources" aria-label="Where it comes from">${e.map(n=>i`
<${Wy} key=${n.peer} source=${n} all=${t} />`)}</ul>`},Mi={queued:"Waiting",running:"Fetching",paused:"Paused",completed:"Done",failed:"Failed",cancelled:"Cancelled"},Ky={completed:"good",failed:"bad",running:"busy",paused:"warn"},Kp=e=>e.started&&e.ended?(Date.parse(e.ended)-Date.parse(e.started))/1e3:0;function ef(e){let t=e.state==="completed"&&Kp(e)>0?e.bytes_fetched/Kp(e):0,n=e.state==="running"?e.rate_bps:t;return n>0?De(n,X.value==="bits"):""}function tf(e){return ge(e)?re(e.ended,J.value):e.state==="running"&&e.rate_bps>0&&e.size!=null?`${Te((e.size-e.bytes_done)/e.rate_bps)} left`:""}var nf=e=>[e.size==null||ge(e)?P(e.bytes_done):`${P(e.bytes_done)} of ${P(e.size)}`,ef(e),tf(e)].filter(Boolean).join(" · ");function Jp(e){let t=[];if(e.bytes_copied>0?t.push(`${P(e.bytes_copied)} from the older version`):e.state==="completed"&&e.bytes_fetched===0&&t.push("was here already"),ge(e))return t.join(" · ");if(e.requests>0&&t.push(`${Z(e.requests,"request")} in flight`),e.max_bps&&t.push(`at most ${Kt(e.max_bps,X.value==="bits")}`),e.deadline){let n=(Date.parse(e.deadline)-J.value)/1e3;t.push(n>0?`to be done in ${Te(n)}`:"its time is over")}if(e.next_attempt){let n=(Date.parse(e.next_attempt)-J.value)/1e3;t.push(`${e.attempts} tried, again ${n>=1?`in ${Te(n)}`:"now"}`)}return t.join(" · ")}var of=({t:e})=>{let t=e.state==="completed"?100:lt(e.bytes_done,e.size);return e.state!=="running"&&!(e.bytes_done>0&&!ge(e))?i`<span class=${`state ${Ky[e.state]??""}`}>${Mi[e.state]}${e.state==="queued"&&e.position!=null&&` · place ${e.position}`}</span>`:i`
<span class="progress-cell" title=${Mi[e.state]}>
<${ft} percent=${t} label=${`Progress of ${V(e)}`}
tone=${e.state==="running"?"":"idle"} />
<span class="num">${e.state==="running"?`${t??"?"} %`:Mi[e.state]}</span>
</span>`},Et=null,Jy=e=>e.state!=="queued"||!e.position?{}:{draggable:!0,onDragStart:t=>{Et=e,t.dataTransfer?.setData("text/plain",V(e))},onDragEnd:()=>{Et=null},onDragOver:t=>{Et&&Et!==e&&t.preventDefault()},onDrop:t=>{!Et||Et===e||(t.preventDefault(),t.stopPropagation(),$r(Et,e.position??1),Et=null)}},Xy=({t:e})=>i`
<tr class="transfer-more"><td colspan="6">
${!ge(e)&&i`<label class="priority-line">Priority <${Iy} t=${e} /></label>`}
<p class="facts-line">${nf(e)}${Jp(e)&&` · ${Jp(e)}`}</p>
<p class="facts-line"><code class="wrap">${e.hash}</code></p>
<${Vy} sources=${e.sources??[]} /></td></tr>`;function Yy({transfer:e}){let[t,n]=M(!1),o=V(e);return i`
<tbody class="transfer" data-id=${e.id} data-state=${e.state} data-hash=${e.hash}
...${Jy(e)}>
<tr>
<th scope="row"><button type="button" class="fold-button" aria-expanded=${String(t)}
title=${o} onClick=${()=>n(!t)}>
<${se} name=${t?"down":"right"} /><span class="cut">${o}</span></button></th>
<td><${of} t=${e} /></td>
<td class="num second" title=${W(e.size)}>${e.size==null?"":P(e.size)}</td>
<td class="num extra">${ef(e)}</td>
<td class="num second">${tf(e)}</td>
<td class="cell-actions">${Zp(e)?i`
<button type="button" class="button small" onClick=${()=>Qp(e)}>Try again</button>`:!ge(e)&&i`<${By} t=${e} />`}
<${Me} label=${`More for the transfer of ${o}`} items=${qy(e)} /></td>
</tr>
${e.error&&i`<tr class="trouble"><td colspan="6">
<span class="transfer-error">${t?ut(e.error.detail):Bo(e.error)}</span></td></tr>`}
${t&&i`<${Xy} t=${e} />`}
</tbody>`}var Xp=50;function af({list:e}){let[t,n]=M(Xp);return i`
<table class="table transfers-table">
<caption class="offscreen">Transfers</caption>
<thead><tr><th scope="col">Name</th><th scope="col" class="cell-progress">Progress</th>
<th scope="col" class="num second cell-size">Size</th>
<th scope="col" class="num extra cell-speed">Speed</th>
<th scope="col" class="num second cell-when">Time</th>
<th scope="col" class="cell-actions"><span class="offscreen">Actions</span></th></tr></thead>
${e.slice(0,t).map(o=>i`<${Yy} key=${o.id} transfer=${o} />`)}
</table>
${e.length>t&&i`
<div class="pager"><button type="button" class="button small"
onClick=${()=>n(t+4*Xp)}>
Show more (${e.length-t} left)</button></div>`}`}var Ei=8,Qy=({t:e})=>i`
<li class="transfer-line transfer" data-id=${e.id} data-state=${e.state} data-hash=${e.hash}>
<a class="cut" href=${R("transfers")} title=${V(e)}>${V(e)}</a>
<${of} t=${e} />
<span class="facts-line num">${nf(e)}</span>
<button type="button" class="button bare" title="Cancel"
aria-label=${`Cancel the transfer of ${V(e)}`} onClick=${()=>Yp(e)}>
<${se} name="close" /></button>
</li>`,Ni=()=>i`
<div class="empty">
<p><strong>Nothing has been fetched yet.</strong></p>
<p>Press “Share” beside a file on the page of another machine, or run${" "}
<code>firn send FILE</code> there. Paste the ticket here: this machine fetches the file
and checks it as it arrives.</p>
</div>`,Ai=()=>Zn.value?i`<${F} problem=${Zn.value}
doing="Reading the transfers:" onRetry=${no} />`:i`<p class="muted">Reading…</p>`;function rf(){let e=$e.value;if(!e)return i`<${Ai} />`;if(!e.length)return i`<${Ni} />`;let t=e.filter(n=>!ge(n));return t.length?i`
<ul class="transfers">
${t.slice(0,Ei).map(n=>i`<${Qy} key=${n.id} t=${n} />`)}
</ul>
${t.length>Ei&&i`<p class="muted">and ${t.length-Ei} more</p>`}`:i`<p class="muted">Nothing is on its way.</p>`}var Zy={unknown:"This is neither a ticket (blob…) nor a hash (64 hex digits).",node:"This ticket names a node but no blob. Ask for a blob ticket, or give the blob’s hash and the node as a peer."},sf={what:"",peers:"",tag:"",priority:"normal",cap:"",time:"",first:""};function e0({tag:e,priority:t,cap:n,time:o,first:a}){let r=at(n),s=tp(o),l=np(a);if(r==null)return{error:Tt};if(s==null)return{error:Zd};if(l==null)return{error:ep};let c={};return r&&(c.max_bps=r),s&&(c.deadline_s=s),l.length&&(c.ranges=l),e.trim()&&(c.tag=e.trim()),t!=="normal"&&(c.priority=t),{wishes:c}}function lf(e){let t=mi(e.what),n=Yd(e.peers),o=n.find(l=>!Qd(l));if(t.kind==="empty")return{error:"Paste a ticket or a hash."};if(t.kind==="unknown"||t.kind==="node")return{error:Zy[t.kind]};if(o)return{error:`“${o}” is not a peer; it looks like id@ip:port.`};let{wishes:a,error:r}=e0(e);if(r!=null)return{error:r};let s={[t.kind]:t.value,...a};return t.kind==="hash"&&n.length&&(s.peers=n),t.kind==="ticket"&&(s.keep="collection"),{body:s}}async function t0(e){if(!e.hash)return e;let{matches:t}=await y("GET",h.resolve({what:e.hash,peers:"true"})).catch(()=>({matches:[]}));return t[0]?.format==="hash_seq"?{...e,format:"hash_seq",keep:"collection"}:e}var yr=({id:e,label:t,remark:n,value:o,hint:a,onInput:r,grow:s})=>i`
<div class=${`field${s?" grow":""}`}>
<label for=${e}>${t}${n&&i` <span class="muted">(${n})</span>`}</label>
<input id=${e} type="text" autocomplete="off" spellcheck=${!1}
placeholder=${a} value=${o} onInput=${B(r)} />
</div>`,n0=({form:e,set:t})=>i`
<details class="more-fields">
<summary>Speed, time, first parts</summary>
<div class="fields">
<${_t} id="fetch-cap" label="At most" value=${e.cap}
onInput=${t("cap")} />
<${yr} id="fetch-time" label="Give up after" hint="never, or 10 min"
value=${e.time} onInput=${t("time")} />
<${yr} id="fetch-first" label="These parts first" hint="0-16 MiB, …"
value=${e.first} onInput=${t("first")} />
</div>
</details>`;function wr({isBare:e}){let[t,n]=M(sf),[o,a]=M(null),[r,s]=M(!1),l=mi(t.what).kind,c=m=>f=>{n(p=>({...p,[m]:f})),a(null)},d=async m=>{m.preventDefault();let{body:f,error:p}=lf(t);if(p!=null)return a({message:p});s(!0);try{zt(await y("POST",h.transfers(),await t0(f))),n(sf),a(null)}catch(v){a(O(v))}return s(!1)},u=()=>{let{body:m,error:f}=lf(t);f!=null?a({message:f}):ue(L("POST",h.transfers(),{body:m}),"Curl command")};return i`
<form class="transfer-form" onSubmit=${d} novalidate>
<div class="field grow">
<label class=${e?"offscreen":""} for="fetch-what">Ticket or hash</label>
<input id="fetch-what" type="text" autocomplete="off" spellcheck=${!1}
placeholder="Ticket (blob…) or hash" value=${t.what}
aria-invalid=${String(!!o)}
aria-describedby=${o?"fetch-error":void 0}
onInput=${B(c("what"))} />
</div>
${l==="hash"&&i`
<${yr} id="fetch-peers" grow label="From peers" remark="others are found"
hint="id@ip:port, …" value=${t.peers} onInput=${c("peers")} />`}
${l!=="empty"&&i`
<${yr} id="fetch-tag" label="Tag" remark="optional" value=${t.tag}
onInput=${c("tag")} />
<div class="field short">
<label for="fetch-priority">Priority</label>
<${Oi} id="fetch-priority" className="" value=${t.priority}
onChange=${c("priority")} />
</div>
<${n0} form=${t} set=${c} />`}
<div class="form-actions">
<button type="submit" class="button primary" disabled=${r}>
${r?"Starting…":"Fetch"}</button>
<button type="button" class="button curl" onClick=${u}
title="Copy this request as a curl command">curl</button>
</div>
<${Ge} error=${o} id="fetch-error" />
</form>`}function o0({trouble:e}){let t=()=>Ea(!0).catch(n=>q(n,"Starting p2p"));return e.run?i`<button type="button" class="button small" onClick=${t}>${e.action}</button>`:i`<a class="button small" href=${e.href}>${e.action}</a>`}function a0(){let e=U.value;if(He.value&&!e)return i`<${F} problem=${He.value} doing="Reading the node:"
onRetry=${dt} />`;if(!e)return i`<p class="verdict muted">Reading…</p>`;if(be.value)return i`<p class="verdict" data-tone="lost">Nobody knows how it is now.</p>`;let t={node:e,parts:_n.value,storage:pt.value,machines:jt.value,transfers:$e.value,now:J.value,host:location.hostname},n=Ip(t);return n.length?i`
<ul class="troubles" aria-label="What is not well">
${n.map((o,a)=>i`
<li key=${o.text} class=${a===0?"verdict":""} data-tone=${o.tone}>
<${se} name="warn" /><span>${o.text}</span>
<${o0} trouble=${o} /></li>`)}
</ul>`:i`<p class="verdict" data-tone="good"><${se} name="check" />
<span><strong>All well:</strong> ${jp(t)}</span></p>`}var r0=9;function s0(){S(la,[]),S(Ve,[]),S(oc,[]);let e=Gp({transfers:$e.value??[],uploads:oo.value??[],peers:je.value??[],blobs:Xr.value??[],nameOf:Pe},r0);return i`
<section class="card happened-card" aria-labelledby="happened-title">
<h2 id="happened-title">What happened</h2>
${e.length?i`
<ol class="happened">${e.map(t=>i`
<li key=${t.key} class=${t.tone}>
<span class="happened-text"><a href=${t.href}>${t.who}</a> ${t.text}</span>
<span class="muted">${re(new Date(t.at).toISOString(),J.value)}</span></li>`)}</ol>`:i`<p class="muted">Nothing yet. Files that come and go, and machines, are told
here.</p>`}
</section>`}var i0=()=>i`
<section class="card add-card" aria-labelledby="add-title">
<div class="card-head">
<h2 id="add-title"><${se} name="upload" /> Drop files or folders here, or paste a
ticket</h2>
<span class="spring"></span>
<${ja} />
</div>
<${wr} isBare />
<${Ha} />
</section>`;function cf(){return S(Ma,[]),S(Ca,[]),S(kn,[]),S(Ta,[]),i`
<main class="overview" id="main" tabindex="-1">
<${a0} />
<${i0} />
<${Vp} />
<section class="card transfers-card" aria-labelledby="transfers-title">
<div class="card-head"><h2 id="transfers-title">On its way</h2>
<span class="spring"></span><${br} />
<a href=${R("transfers")}>All transfers</a></div>
<${rf} />
</section>
<${s0} />
</main>`}var uf=[{key:"seconds",title:"2 min",name:"2 minutes",points:120},{key:"minutes",title:"24 h",name:"24 hours",points:1440},{key:"hours",title:"30 d",name:"30 days",points:720}],Di=8,l0=()=>Jt.value?.now.download_bytes_per_s??0;function c0({s:e,span:t}){S(()=>t.key==="hours"?Ul():void 0,[t]);let n=t.key==="hours"?Vr.value:e[t.key];return n?i`
<${gr} received=${Ho(n,"in",t.points)}
sent=${Ho(n,"out",t.points)} span=${`the last ${t.name}`}
limit=${l0()} />`:i`<p class="muted">Reading…</p>`}function u0(){let[e,t]=M(uf[0]);S(ia,[]),S(Za,[]);let n=an.value;return i`
<section class="card traffic-card" aria-labelledby="traffic-title">
<div class="card-head">
<h2 id="traffic-title">Traffic</h2>
<span class="spring"></span>
<div class="segments" role="group" aria-label="Time shown">${uf.map(o=>i`
<button type="button" class="button small" key=${o.key}
title=${`The last ${o.name}`} aria-pressed=${String(o===e)}
onClick=${()=>t(o)}>${o.title}</button>`)}</div>
<a class="button small" href=${R("limits")}>Limits…</a>
<${I} text=${L("GET",h.transferStats())}
what="Curl command" label="curl" />
</div>
${n?i`<${c0} s=${n} span=${e} />`:eo.value?i`<${F} problem=${eo.value}
doing="Reading the traffic:" onRetry=${Gl} />`:i`<p class="muted">Reading…</p>`}
</section>`}var Li=[{part:"",title:"Active",states:["running","queued","paused"]},{part:"done",title:"Done",states:["completed"]},{part:"failed",title:"Failed",states:["failed","cancelled"]}],d0={"":"Nothing is on its way.",done:"Nothing has arrived yet.",failed:"Nothing has failed."};function p0(){let e=Li.find(n=>n.part===N.value.part)??Li[0],t=Qe(e.states);return i`
<section class="card" aria-labelledby="transfers-title">
<div class="card-head">
<h2 id="transfers-title">Transfers</h2>
<nav class="segments" aria-label="Transfers shown">${Li.map(n=>i`
<a class="button small" key=${n.part} aria-current=${n===e?"true":void 0}
href=${`#/transfers${n.part&&`/${n.part}`}`}>${n.title}${" "}
<span class="num">${Qe(n.states).length}</span></a>`)}</nav>
<span class="spring"></span>
<${br} />
<${I} text=${L("GET",h.transfers())}
what="Curl command" label="curl" />
</div>
<${wr} />
${$e.value?$e.value.length?t.length?i`<${af} key=${e.part} list=${t} />`:i`<p class="muted">${d0[e.part]}</p>`:i`<${Ni} />`:i`<${Ai} />`}
${Wr.value&&e.part&&i`<p class="muted">Older ones are listed by${" "}
<code>firn transfers</code>.</p>`}
</section>`}var f0=({u:e})=>{let t=e.state==="running";return i`
<li class="upload-to" data-id=${e.id} data-state=${e.state}>
<p><a class="source-name" href=${R("machines",e.peer)} title=${e.peer}>
${_(Pe(e.peer))||D(e.peer)}</a>
${t?" takes ":" took "}<span class="file-name">${V(e)}</span></p>
<p class="facts-line"><span title=${W(e.bytes)}>${P(e.bytes)}</span>${" · "}${t?`${De(e.rate_bps,X.value==="bits")} · for ${Te((J.value-Date.parse(e.started))/1e3)}`:re(e.ended,J.value)}</p>
</li>`},m0=16384,h0=12;function g0(){let e=oo.value;if(to.value&&!e)return i`<${F} problem=${to.value}
doing="Reading what is sent:" onRetry=${Wl} />`;if(!e)return i`<p class="muted">Reading…</p>`;let t=e.filter(a=>a.name||a.bytes>m0);if(!t.length)return i`<p class="muted">Nobody has taken a file from here yet.</p>`;let n=t.filter(a=>a.state==="running"),o=t.filter(a=>a.state!=="running").slice(0,h0);return i`
<ul class="uploads-to">${[...n,...o].map(a=>i`<${f0} key=${a.id} u=${a} />`)}</ul>`}function $0(){return S(la,[]),i`
<section class="card uploads-to-card" aria-labelledby="uploads-to-title">
<div class="card-head">
<h2 id="uploads-to-title">Taken by others</h2>
<span class="spring"></span>
<${I} text=${L("GET",h.uploads())}
what="Curl command" label="curl" />
</div>
<${g0} />
</section>`}var v0=({p:e})=>i`
<tr data-id=${e.id}>
<th scope="row"><a href=${R("machines",e.id)}>
${_(Pe(e.id))||D(e.id)}</a></th>
<td class="num" title=${W(e.in)}>${P(e.in)}</td>
<td class="num" title=${W(e.out)}>${P(e.out)}</td>
</tr>`;function b0(){let e=an.value;return e&&i`
<section class="card totals-card" aria-labelledby="totals-title">
<h2 id="totals-title">Since the start</h2>
<table class="table dense totals">
<caption class="offscreen">Bytes since the node started</caption>
<thead><tr><th scope="col">With</th><th scope="col" class="num">Received</th>
<th scope="col" class="num">Sent</th></tr></thead>
<tbody>
<tr class="all"><th scope="row">All</th>
<td class="num" title=${W(e.totals.in)}>${P(e.totals.in)}</td>
<td class="num" title=${W(e.totals.out)}>${P(e.totals.out)}</td></tr>
${e.peers.slice(0,Di).map(t=>i`<${v0} key=${t.id} p=${t} />`)}
</tbody>
</table>
${e.peers.length>Di&&i`<p class="muted small-print">and${" "}
${e.peers.length-Di} more</p>`}
</section>`}function df(){return S(Hl,[]),S(Ve,[]),i`
<main class="page transfers-page" id="main" tabindex="-1">
<${u0} />
<${p0} />
<div class="side"><${$0} /><${b0} /></div>
</main>`}var y0={overview:cf,files:wd,images:Td,transfers:df,machines:zp,docs:ad,node:qp,limits:Od,events:sd,log:Ad,api:Fu},w0=e=>{e.preventDefault(),document.getElementById("main")?.focus()},x0=()=>Xe.value?i`<${Dd} />`:i`
<a class="skip" href="#main" onClick=${w0}>Skip to the content</a>
<${Ou} />
<${y0[N.value.page.name]} />
<${Nu} />
<${wu} />
<${_u} />`;Ec();fu();Ar(i`<${x0} />`,document.getElementById("app"));
