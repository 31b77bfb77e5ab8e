/* firn web; Apache-2.0. Contains preact 11.2.0 (MIT), @preact/signals 2.11.4 (MIT), @preact/signals-core 1.14.5 (MIT), htm 3.1.1 (Apache-2.0), lean-qr 2.7.4 (MIT), js-yaml 5.6.1 (MIT), d3-dispatch 3.0.2 (ISC), d3-force 3.0.1 (ISC), d3-quadtree 3.0.2 (ISC), d3-timer 3.0.2 (ISC).
MIT parts: Copyright (c) 2015-present Jason Miller; (c) 2022-present Preact Team; (c) 2021-2025 David Evans; (C) 2011-2015 Vitaly Puzrin. ISC parts: Copyright 2010-2026 Mike Bostock. */
var Q,Pi,vr,mt,gr,Io,Mi,Ro,Ei,br,$r,qp,Ln=Symbol.for("pv"),jo={},Ho=[],Wp=/^m(i|n|o|s|text|space)$/,yr=Array.isArray,wr=Ho.slice,Pt=Object.assign;function Ct(e){e&&e.parentNode&&e.remove()}function zn(e,t,n){var o,a,r,s={},l=arguments.length;for(r in t)r=="key"?o=t[r]:r=="ref"&&typeof e!="function"?a=t[r]:s[r]=t[r];return l>2&&(s.children=l>3?wr.call(arguments,2):n),Dn(e,s,o,a,null)}function Dn(e,t,n,o,a){var r={type:e,props:t,key:n,ref:o,__k:null,__:null,__b:0,__e:null,__c:null,constructor:Ln,__v:a||++Pi,__i:-1,__u:0};return!a&&Q.vnode&&Q.vnode(r),r}function Et(e){return e.children}function Mt(e,t){this.props=e,this.context=t,this.__g=0}function ht(e,t){if(t==null)return e.__&&ht(e.__,e.__i+1);for(var n;t<e.__k.length;t++)if((n=e.__k[t])&&n.__e)return n.__e;return typeof e.type!="function"||e.props.__P?null:ht(e)}function Vp(e){var t,n=e.__v,o=n.__e,a=[],r=[],s=e.__P;s&&((t=Pt({constructor:Ln},n)).__v=n.__v+1,Q.vnode&&Q.vnode(t),xr(s,t,n,e.__n,s.namespaceURI,32&n.__u?[o]:null,a,o||ht(n),32&n.__u,r),t.__v=n.__v,t.__.__k[t.__i]=t,zi(a,t,r),n.__=n.__e=null,t.__e!=o&&Oi(t))}function Oi(e){if((e=e.__)&&e.__c&&!e.props.__P)return e.__e=null,e.__k.some(function(t){return t&&(e.__e=t.__e)}),Oi(e)}function Si(e){(8&e.__g||(e.__g|=8,mt.push(e),Io++))&&gr==Q.debounceRendering||((gr=Q.debounceRendering)||queueMicrotask)(Ni)}function Ni(){try{for(var e,t=1;mt.length;)mt.length>t&&mt.sort(Mi),e=mt.shift(),t=mt.length,8&e.__g&&Vp(e)}finally{(Io=mt.length)&&(gr||queueMicrotask)(Ni)}}function Ai(e,t,n,o,a,r,s,l,c,d,u){var m,f,p,v,$,g,y=o.__k||Ho,x=t.length;for(c=Kp(n,t,y,c,x),m=0;m<x;m++)(p=n.__k[m])!=null&&(f=~p.__i&&y[p.__i]||jo,p.__i=m,g=xr(e,p,f,a,r,s,l,c,d,u),v=p.__e,(f.ref!=p.ref||8&f.__u)&&(f.ref&&_r(f.ref,null,p,f),p.ref&&u.push(p.ref,p.__c||v,p)),$=$||v,4&p.__u?(c=Di(p,c,e,!f.__v),f.__e&&(f.__e=null)):typeof p.type=="function"&&g!==void 0?c=g:v&&(c=v.nextSibling),p.__u&=-21);return n.__e=$,c}function Kp(e,t,n,o,a){var r,s,l,c,d,u,m,f,p,v=n.length,$=v,g=0,y=0,x=e.__k=Array(a);for(r=0;r<a;r++)(s=t[r])!=null&&typeof s!="boolean"&&typeof s!="function"?(typeof s!="object"||s.constructor===String?s=x[r]=Dn(null,s):yr(s)?s=x[r]=Dn(Et,{children:s}):s.constructor===Ln&&s.__b?s=x[r]=Dn(s.type,s.props,s.key,s.ref,s.__v):x[r]=s,c=r+g,s.__=e,s.__b=e.__b+1,l=null,~(d=s.__i=Jp(s,n,c,$))&&($--,(l=n[d])&&(l.__u|=2)),l&&l.__v?(s.__u|=16,d==c-1?g--:d==c+1?g++:d!=c&&(d>c?g--:g++,y=1)):(~d||(a>v?g--:a<v&&g++),typeof s.type!="function"&&(s.__u|=4))):x[r]=null;if(y){for(u=[],m=[],r=0;r<a;r++)if((s=x[r])&&16&s.__u){for(g=0,f=u.length;g<f;)u[p=g+f>>1]<s.__i?g=p+1:f=p;u[g]=s.__i,m[r]=g+1}for(g=u.length;r--;)m[r]&&(m[r]==g?g--:x[r].__u|=4)}if($)for(r=0;r<v;r++)!(l=n[r])||2&l.__u||(l.__e==o&&(o=ht(l)),kr(l,l));return o}function Di(e,t,n,o){var a,r,s,l;if(typeof e.type=="function"){if(e.props.__P)return t;if(a=e.__k)for(r=0;r<a.length;r++)a[r]&&(a[r].__=e,t=Di(a[r],t,n,!1));return t}for(t&&!t.parentNode&&(t=ht(e))&&!t.parentNode&&(t=null),s=e.__e,l=t;l&&l.nodeType==8;)l=l.nextSibling;for(s!=l&&(!o&&n.moveBefore&&s.parentNode?n.moveBefore(s,t):n.insertBefore(s,t||null)),t=s;(t=t&&t.nextSibling)&&t.nodeType==8&&!t.data.startsWith("$s"););return t}function Jp(e,t,n,o){var a,r=e.key,s=e.type,l=t[n],c=l&&!(2&l.__u);if(l===null&&r==null||c&&r==l.key&&s==l.type)return n;if(o>(c?1:0)){for(a=n-1;a>=0;a--)if((l=t[a])&&!(2&l.__u)&&r==l.key&&s==l.type)return a;for(a=n+1;a<t.length;a++)if((l=t[a])&&!(2&l.__u)&&r==l.key&&s==l.type)return a}return-1}function Ci(e,t,n){n==null&&(n=""),t[0]=="-"?e.setProperty(t,n):e[t]=n}function Fo(e,t,n,o,a){var r,s;if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof o=="string"&&(e.style.cssText=o=""),o)for(t in o)n&&t in n||Ci(e.style,t);if(n)for(t in n)o&&n[t]==o[t]||Ci(e.style,t,n[t])}else if(t[0]=="o"&&t[1]=="n")typeof n!="function"&&(n=null),typeof o!="function"&&(o=null),(e.__e||(e.__e={}))[t]=n,n&&o||(s=$r[t]||($r[t]=Xp(t)),(e.__a||(e.__a={}))[t]=br,r=t!=(t=t.replace(Ei,"$1")),(t=t.slice(2))[0]<"a"&&(t=t.toLowerCase()),n?e.addEventListener(t,s,r):e.removeEventListener(t,s,r));else{if(a=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&t!="height"&&t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in e)try{return void(e[t]=n??"")}catch{}if(typeof n=="function")return;n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,t=="popover"&&n==1?"":n)}}function Xp(e){return function(t){var n=this.__e;if(n){if(n=n[e],t[Ro]==null)t[Ro]=br++;else if(t[Ro]<this.__a[e])return;return n(Q.event?Q.event(t):t)}}}function xr(e,t,n,o,a,r,s,l,c,d){var u,m,f,p,v,$,g,y,x,E,T,j,ee,de,te,ye,Y,C,z=t.type;if(t.constructor!==Ln)return null;128&n.__u&&(c=32&n.__u,u=n.__c.__z)&&(t.__u|=c,m=r=[],u.nodeType==8?l=Bo(u,r):r.push(u),l=r[0]||l),(u=Q.__b)&&u(t);e:if(typeof z=="function"){f=s.length;try{if(y=t.props,x=(u=z.prototype)&&u.render,E=(u=z.contextType)&&o[u.__c],T=u?E?E.props.value:u.__:o,(p=n.__c)?(t.__c=p,2&p.__g&&(p.__g|=1)):(x?t.__c=p=new z(y,T):(t.__c=p=new Mt(y,T),p.constructor=z,p.render=Qp),E&&E.sub(p),p.state||(p.state={}),p.__n=o,p.__g|=8,p.__h=[],p.__k=[]),x&&(p.__s||(p.__s=p.state),z.getDerivedStateFromProps&&(p.__s==p.state&&(p.__s=Pt({},p.__s)),Pt(p.__s,z.getDerivedStateFromProps(y,p.__s)))),v=p.props,$=p.state,p.__v=t,n.__c){if(y!==v&&x&&!z.getDerivedStateFromProps&&p.componentWillReceiveProps&&p.componentWillReceiveProps(y,T),t.__v==n.__v&&!(8&p.__g)||!(4&p.__g)&&p.shouldComponentUpdate&&p.shouldComponentUpdate(y,p.__s,T)===!1){t.__v!=n.__v&&(p.props=y,p.state=p.__s,p.__g&=-9),t.__e=n.__e,t.__k=n.__k,t.__k.some(function(q){q&&(q.__=t)}),Ho.push.apply(p.__h,p.__k),p.__k=[],p.__h.length&&s.push(p),l=ht(n);break e}p.componentWillUpdate&&p.componentWillUpdate(y,p.__s,T),x&&p.componentDidUpdate&&p.__h.push(function(){p.componentDidUpdate(v,$,g)})}else x&&!z.getDerivedStateFromProps&&p.componentWillMount&&p.componentWillMount(),x&&p.componentDidMount&&p.__h.push(p.componentDidMount);p.context=T,p.props=y,p.__P=e,p.__g&=-5,j=Q.__r,ee=x?25:0;do p.__g&=-9,j&&j(t),u=p.render(p.props,p.state=p.__s,p.context);while(8&p.__g&&++ee<25);x&&(Ho.push.apply(p.__h,p.__k),p.__k=[]),p.state=p.__s,p.getChildContext&&(o=Pt({},o,p.getChildContext())),x&&n.__c&&p.getSnapshotBeforeUpdate&&(g=p.getSnapshotBeforeUpdate(v,$)),de=u&&u.type===Et&&u.key==null?u.props.children:u,y.__P&&(u=l,a=(e=y.__P).namespaceURI,c=r=null,n.props&&n.props.__P!=e&&(n.__k.some(function(q){q&&kr(q,q)}),n.__k=null),l=n.__k?ht(n,0):null),l=Ai(e,yr(de)?de:[de],t,n,o,a,r,s,l,c,d),y.__P&&(t.__e=null,l=u),t.__u&=-161,m&&m.some(Ct),p.__h.length&&s.push(p),1&p.__g&&(p.__g&=-4)}catch(q){if(s.length=f,t.__v=null,c||r)if(q&&q.then){if(t.__u|=128|c,r){for(~(Y=r.indexOf(l||void 0))||(Y=r.length);(C=r[Y-1])&&C.nodeType==8;)Y--;for(;Y<r.length;Y++)if(C=r[Y])if(r[Y]=null,te){if(C==ye)break}else{if(C.nodeType!=8)break;C.data.startsWith("$s")&&(ye=Bo(te=C))}}if(!te){for(;l&&l.nodeType==8&&l.nextSibling;)l=l.nextSibling;te=l}(u=Bo(te=t.__c.__z||(t.__c.__z=te)))?(t.__e=te,l=u):t.__e=l,l=l&&l.nextSibling}else r&&r.some(Ct);else t.__e=n.__e;t.__k||(t.__k=n.__k||[]),q&&q.then||Li(t),Q.__e(q,t,n)}}else l=t.__e=Yp(n.__e,t,n,o,a,r,s,c,d,e);return(u=Q.diffed)&&u(t),l}function Bo(e,t){if(e&&e.nodeType==8&&e.data.startsWith("$s"))for(var n=1;e=e.nextSibling;){if(e.nodeType==8){if(e.data.startsWith("$s"))n++;else if(e.data.startsWith("/$s")&&!--n)return e}t&&t.push(e)}}function Li(e){e&&(e.__c&&(e.__c.__g|=4),e.__k&&e.__k.some(Li))}function zi(e,t,n){for(var o=0;o<n.length;)_r(n[o++],n[o++],n[o++]);Q.__c&&Q.__c(t,e),e.some(function(a){try{e=a.__h,a.__h=[],e.some(function(r){r.call(a)})}catch(r){Q.__e(r,a.__v)}})}function Yp(e,t,n,o,a,r,s,l,c,d){var u,m,f,p,v,$,g,y,x=n.props||jo,E=t.props,T=t.type;if(T=="svg"?a="http://www.w3.org/2000/svg":T=="math"?a="http://www.w3.org/1998/Math/MathML":a||(a="http://www.w3.org/1999/xhtml"),r){for(u=0;u<r.length;u++)if((v=r[u])&&(T?v.localName==T:v.nodeType==3)){e=v,r[u]=null;break}}if(!e){if(y=d.ownerDocument||document,!T)return y.createTextNode(E);e=y.createElementNS(a,T,E.is?E:d),l&&(Q.__m&&Q.__m(t,r),l=!1),r=null}if(T){if(d=T=="template"&&e.content||e,r=T=="textarea"&&E.defaultValue!=null?null:r&&wr.call(d.childNodes),!l&&r)for(x={},u=0;u<e.attributes.length;u++)x[(v=e.attributes[u]).name]=v.value;for(u in x)v=x[u],u=="dangerouslySetInnerHTML"?f=v:u=="children"||u in E||u=="value"&&"defaultValue"in E||u=="checked"&&"defaultChecked"in E||Fo(e,u,null,v,a);for(u in E)v=E[u],u=="children"?p=v:u=="dangerouslySetInnerHTML"?m=v:u=="value"?$=v:u=="checked"?g=v:l&&typeof v!="function"||x[u]===v||Fo(e,u,v,x[u],a);m?(l||f&&(m.__html==f.__html||m.__html==e.innerHTML)||(e.innerHTML=m.__html),t.__k=[]):(f&&(e.textContent=""),(T=="foreignObject"||a=="http://www.w3.org/1998/Math/MathML"&&Wp.test(T))&&(a="http://www.w3.org/1999/xhtml"),Ai(d,yr(p)?p:[p],t,n,o,a,r,s,r?r[0]:n.__k&&ht(n,0),l,c),r&&r.some(Ct)),l&&T!="textarea"||(u="value",T=="progress"&&$==null?e.removeAttribute(u):$==null||$===e[u]&&(T!="progress"||$)||Fo(e,u,$,x[u],a),u="checked",g!=null&&g!=e[u]&&Fo(e,u,g,x[u],a))}else x===E||l&&e.data==E||(e.data=E);return e}function _r(e,t,n,o){try{typeof e=="function"?t?t.__x=e(t)||1:o&&(o=o.__c||o.__e)&&(t=o.__x)&&(o.__x=null,typeof t=="function"?t():e(null)):e.current=t}catch(a){Q.__e(a,n)}}function kr(e,t,n){var o,a,r,s;if(Q.unmount&&Q.unmount(e),!(o=e.ref)||o.current&&o.current!=e.__e||_r(o,null,t,e),o=e.__c){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(l){Q.__e(l,t)}o.__P=o.__n=null}if(o=e.__k)for(s=0;s<o.length;s++)o[s]&&kr(o[s],t,typeof e.type!="function"||n&&!e.props.__P);!n&&(o=e.__c)&&(o=o.__z)&&(a=Bo(o,r=[]))&&(o==e.__e&&r.some(Ct),Ct(a),Ct(o)),n||Ct(e.__e),e.__e=e.__c=e.__=null}function Qp(e,t,n){return this.constructor(e,n)}function Tr(e,t){var n,o,a,r;Q.__&&Q.__(e,t),t.nodeType==9&&(t=t.documentElement),o=(n=e&&32&e.__u)?null:t.__k,t.__k=Dn(Et,{children:[e]}),a=[],r=[],xr(t,t.__k,o||jo,jo,t.namespaceURI,o?null:t.firstChild?wr.call(t.childNodes):null,a,o?o.__e:t.firstChild,n,r),zi(a,t.__k,r),t.__k.props.children=null}Q={__e:function(e,t,n,o){for(var a,r,s;t=t.__;)if((a=t.__c)&&!(1&a.__g)){a.__g|=4;try{if((s=(r=a.constructor)&&r.getDerivedStateFromError)&&a.setState(r.getDerivedStateFromError(e)),a.componentDidCatch&&(a.componentDidCatch(e,o||{}),s=1),s&&8&a.__g)return void(a.__g|=2)}catch(l){e=l}}throw Io=0,e}},Pi=0,vr=function(e){return e!=null&&e.constructor===Ln},Mt.prototype.setState=function(e,t){var n=this.__s;n&&n!=this.state||(n=this.__s=Pt({},this.state)),typeof e=="function"&&(e=e(Pt({},n),this.props)),e&&(Pt(n,e),this.__v&&(t&&this.__k.push(t),Si(this)))},Mt.prototype.forceUpdate=function(e){this.__v&&(this.__g|=4,e&&this.__h.push(e),Si(this))},Mt.prototype.render=Et,mt=[],Io=0,Mi=function(e,t){return e.__v.__b-t.__v.__b},Ro=Symbol(),Ei=/(PointerCapture)$|Capture$/i,br=0,$r={},qp=0;var Rn,me,Sr,Fi,Cr=Object.is,Uo=0,Wi=[],Pr=[],pe=Q,Ri=pe.__b,Bi=pe.__r,Ii=pe.diffed,ji=pe.__c,Hi=pe.unmount,Ui=pe.__;function Er(e,t){pe.__h&&pe.__h(me,e,Uo||t),Uo=0;var n=me.__H||(me.__H={__:[],__h:[]});return e>=n.__.length&&n.__.push({}),n.__[e]}function M(e){return Uo=1,Zp(Ki,e)}function Zp(e,t,n){var o=Er(Rn++,2);if(o.t=e,!o.__c&&(o.__=[n?n(t):Ki(void 0,t),function(r){var s=(o.__N||o.__)[0],l=o.t(s,r);Cr(s,l)||(o.__N=[l,o.__[1]],o.__c.setState({}))}],o.__c=me,!me.__f)){me.__f=!0;var a=me.shouldComponentUpdate;me.shouldComponentUpdate=function(r,s,l){var c=this.__H;if(!c)return!0;var d=!1,u=this.props!=r;if(c.__.some(function(f){f.__N&&(d=!0,Cr(f.__[0],f.__N[0])||(u=!0))}),a){var m=a.call(this,r,s,l);return d?m||u:m}return!d||u}}return o.__}function S(e,t){var n=Er(Rn++,3);!pe.__s&&Vi(n.__H,t)&&(n.__P=!0,n.__=e,n.u=t,me.__H.__h.push(n))}function xe(e){return Uo=5,Go(function(){return{current:e}},[])}function Go(e,t){var n=Er(Rn++,7);return Vi(n.__H,t)&&(n.__=e(),n.__H=t),n.__}function ef(){var e;do{for(;e=Pr.shift();)try{Fn(e)}catch(n){pe.__e(n,{__:(e=e.__P)&&e.__v})}for(;e=Wi.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(Fn),t.__h.some(Mr),t.__h=[]}catch(n){t.__h=[],pe.__e(n,e.__v)}}}while(Pr.length)}pe.__b=function(e){me=null,Ri&&Ri(e)},pe.__=function(e,t){e&&t.__k&&t.__k.__m&&(e.__m=t.__k.__m),Ui&&Ui(e,t)},pe.__r=function(e){Bi&&Bi(e),Rn=0;var t=(me=e.__c).__H;t&&(Sr==me?me.__h=[]:(t.__h.some(Fn),t.__h.some(Mr),Rn=0),t.__h=[],t.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})),Sr=me},pe.diffed=function(e){Ii&&Ii(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&qi(Wi.push(t)),t.__H.__.some(function(n){n.u&&(n.__H=n.u)})),Sr=me=null},pe.__c=function(e,t){t.some(function(n){try{n.__h.some(Fn),n.__h=n.__h.filter(function(o){return!o.__||Mr(o)})}catch(o){n.__h=[function(){throw o}]}}),ji&&ji(e,t)},pe.unmount=function(e){Hi&&Hi(e);var t,n,o=e.__c;o&&o.__H&&(o.__H.__.some(function(a){try{if(a.__P&&a.__c){if(n===void 0){for(n=e.__;n&&(!n.__c||!n.__c.__P);)n=n.__;n=n&&n.__c}a.__P=n,qi(Pr.push(a))}else Fn(a)}catch(r){t=r}}),o.__H=void 0,t&&pe.__e(t,o.__v))};var Gi=typeof requestAnimationFrame=="function";function tf(e){var t,n=function(){clearTimeout(o),Gi&&cancelAnimationFrame(t),setTimeout(e)},o=setTimeout(n,35);Gi&&(t=requestAnimationFrame(n))}function qi(e){e!=1&&Fi==pe.requestAnimationFrame||((Fi=pe.requestAnimationFrame)||tf)(ef)}function Fn(e){var t=me,n=e.__c;typeof n=="function"&&(e.__c=void 0,n()),me=t}function Mr(e){var t=me;e.__c=e.__(),me=t}function Vi(e,t){return!e||e.length!=t.length||t.some(function(n,o){return!Cr(n,e[o])})}function Ki(e,t){return typeof t=="function"?t(e):t}var nf=Symbol.for("preact-signals");function Ko(){if(rt>1)rt--;else{var e,t=!1;for((function(){var a=Wo;for(Wo=void 0;a!==void 0;){var r=a.S;if(r.v===a.v)for(var s=r.t;s!==void 0;s=s.x)s.i===a.i&&(s.i=r.i);a=a.o}})();In!==void 0;){var n=In;for(In=void 0,qo++;n!==void 0;){var o=n.u;if(n.u=void 0,n.f&=-3,!(8&n.f)&&Xi(n))try{n.c()}catch(a){t||(e=a,t=!0)}n=o}}if(qo=0,rt--,t)throw e}}function Jt(e){if(rt>0)return e();Or=++of,rt++;try{return e()}finally{Ko()}}var Bn,ie=void 0;function jn(e){var t=ie,n=Bn;ie=void 0,Bn=void 0;try{return e()}finally{ie=t,Bn=n}}var In=void 0,rt=0,qo=0,of=0,Or=0,Wo=void 0,Vo=0;function Ji(e){if(ie!==void 0){var t=e.n;if(t===void 0||t.t!==ie)return t={i:0,S:e,p:ie.s,n:void 0,t:ie,e:void 0,x:void 0,r:t},ie.s!==void 0&&(ie.s.n=t),ie.s=t,e.n=t,32&ie.f&&e.S(t),t;if(t.i===-1)return t.i=0,t.n!==void 0&&(t.n.p=t.p,t.p!==void 0&&(t.p.n=t.n),t.p=ie.s,t.n=void 0,ie.s.n=t,ie.s=t),t}}function he(e,t){this.v=e,this.i=0,this.n=void 0,this.t=void 0,this.l=0,this.W=t?.watched,this.Z=t?.unwatched,this.name=t?.name}he.prototype.brand=nf;he.prototype.h=function(){return!0};he.prototype.S=function(e){var t=this,n=this.t;n!==e&&e.e===void 0&&(e.x=n,this.t=e,n!==void 0?n.e=e:jn(function(){var o;(o=t.W)==null||o.call(t)}))};he.prototype.U=function(e){var t=this;if(this.t!==void 0){var n=e.e,o=e.x;n!==void 0&&(n.x=o,e.e=void 0),o!==void 0&&(o.e=n,e.x=void 0),e===this.t&&(this.t=o,o===void 0&&jn(function(){var a;(a=t.Z)==null||a.call(t)}))}};he.prototype.subscribe=function(e){var t=this;return _e(function(){var n=t.value;jn(function(){return e(n)})},{name:"sub"})};he.prototype.valueOf=function(){return this.value};he.prototype.toString=function(){return this.value+""};he.prototype.toJSON=function(){return this.value};he.prototype.peek=function(){var e=this;return jn(function(){return e.value})};Object.defineProperty(he.prototype,"value",{get:function(){var e=Ji(this);return e!==void 0&&(e.i=this.i),this.v},set:function(e){if(e!==this.v){if(qo>100)throw new Error("Cycle detected");(function(n){rt!==0&&qo===0&&n.l!==Or&&(n.l=Or,Wo={S:n,v:n.v,i:n.i,o:Wo})})(this),this.v=e,this.i++,Vo++,rt++;try{for(var t=this.t;t!==void 0;t=t.x)t.t.N()}finally{Ko()}}}});function b(e,t){return new he(e,t)}function Xi(e){for(var t=e.s;t!==void 0;t=t.n)if(t.S.i!==t.i||!t.S.h()||t.S.i!==t.i)return!0;return!1}function Yi(e){for(var t=e.s;t!==void 0;t=t.n){var n=t.S.n;if(n!==void 0&&(t.r=n),t.S.n=t,t.i=-1,t.n===void 0){e.s=t;break}}}function Qi(e){for(var t=e.s,n=void 0;t!==void 0;){var o=t.p;t.i===-1?(t.S.U(t),o!==void 0&&(o.n=t.n),t.n!==void 0&&(t.n.p=o)):n=t,t.S.n=t.r,t.r!==void 0&&(t.r=void 0),t=o}e.s=n}function Ot(e,t){he.call(this,void 0,t),this.x=e,this.s=void 0,this.g=Vo-1,this.f=4}Ot.prototype=new he;Ot.prototype.h=function(){if(this.f&=-3,1&this.f)return!1;if((36&this.f)==32||(this.f&=-5,this.g===Vo))return!0;if(this.g=Vo,this.f|=1,this.i>0&&!Xi(this))return this.f&=-2,!0;var e=ie;try{Yi(this),ie=this;var t=this.x();(16&this.f||this.v!==t||this.i===0)&&(this.v=t,this.f&=-17,this.i++)}catch(n){this.v=n,this.f|=16,this.i++}return ie=e,Qi(this),this.f&=-2,!0};Ot.prototype.S=function(e){if(this.t===void 0){this.f|=36;for(var t=this.s;t!==void 0;t=t.n)t.S.S(t)}he.prototype.S.call(this,e)};Ot.prototype.U=function(e){if(this.t!==void 0&&(he.prototype.U.call(this,e),this.t===void 0)){this.f&=-33;for(var t=this.s;t!==void 0;t=t.n)t.S.U(t)}};Ot.prototype.N=function(){if(!(2&this.f)){this.f|=6;for(var e=this.t;e!==void 0;e=e.x)e.t.N()}};Object.defineProperty(Ot.prototype,"value",{get:function(){if(1&this.f)throw new Error("Cycle detected");var e=Ji(this);if(this.h(),e!==void 0&&(e.i=this.i),16&this.f)throw this.v;return this.v}});function oe(e,t){return new Ot(e,t)}function Zi(e){var t=e.j;if(e.j=void 0,typeof t=="function"){rt++;var n=ie;ie=void 0;try{t()}catch(o){throw e.f&=-2,e.f|=8,Nr(e),o}finally{ie=n,Ko()}}}function Nr(e){for(var t=e.s;t!==void 0;t=t.n)t.S.U(t);e.x=void 0,e.s=void 0,Zi(e)}function af(e){if(ie!==this)throw new Error("Out-of-order effect");Qi(this),ie=e,this.f&=-2;try{8&this.f&&Nr(this)}finally{Ko()}}function Xt(e,t){this.x=e,this.j=void 0,this.s=void 0,this.u=void 0,this.f=32,this.name=t?.name,Bn&&Bn.push(this)}Xt.prototype.c=function(){var e=this.S();try{if(8&this.f||this.x===void 0)return;var t=this.x();typeof t=="function"&&(this.j=t)}finally{e()}};Xt.prototype.S=function(){if(1&this.f)throw new Error("Cycle detected");this.f|=1,this.f&=-9,Zi(this),Yi(this),rt++;var e=ie;return ie=this,af.bind(this,e)};Xt.prototype.N=function(){2&this.f||(this.f|=2,this.u=In,In=this)};Xt.prototype.d=function(){this.f|=8,1&this.f||Nr(this)};Xt.prototype.dispose=function(){this.d()};function _e(e,t){var n=new Xt(e,t);try{n.c()}catch(a){throw n.d(),a}var o=n.d.bind(n);return o[Symbol.dispose]=o,o}var el,Xo,Jo,rf=typeof window<"u"&&!!window.__PREACT_SIGNALS_DEVTOOLS__;var tl=[];_e(function(){el=this.N})();function Yt(e,t){Q[e]=t.bind(null,Q[e]||function(){})}function Hn(e){if(Jo){var t=Jo;Jo=void 0,t()}Jo=e&&e.S()}function nl(e){var t=this,n=e.data,o=lf(n);o.name="ReactiveDom",o.value=n;var a=Go(function(){for(var l=t,c=t.__v;c=c.__;)if(c.__c){c.__c.__$f|=4;break}var d=oe(function(){var p=o.value.value;return p===0?0:p===!0?"":p||""}),u=oe(function(){return!Array.isArray(d.value)&&!vr(d.value)}),m=_e(function(){if(this.N=ol,u.value){var p=d.value;l.__v&&l.__v.__e&&l.__v.__e.nodeType===3&&(l.__v.__e.data=p)}}),f=t.__$u.d;return t.__$u.d=function(){m(),f.call(this)},[u,d]},[]),r=a[0],s=a[1];return r.value?s.peek():s.value}nl.displayName="ReactiveTextNode";Object.defineProperties(he.prototype,{constructor:{configurable:!0,value:zn(Et,null).constructor},type:{configurable:!0,value:nl},props:{configurable:!0,get:function(){var e=this;return{data:{get value(){return e.value}}}}},__b:{configurable:!0,value:1}});Yt("__b",function(e,t){if(Hn(),Xo=void 0,typeof t.type=="string"){var n,o=t.props;for(var a in o)if(a!=="children"){var r=o[a];r instanceof he&&(n||(t.__np=n={}),n[a]=r,o[a]=r.peek())}}e(t)});Yt("__r",function(e,t){if(e(t),t.type!==Et){Hn();var n,o=t.__c;o&&(o.__$f&=-2,(n=o.__$u)===void 0&&(o.__$u=n=(function(a,r){var s;return _e(function(){s=this},{name:r}),s.c=a,s})((function(a){return function(){var r;rf&&((r=this.y)==null||r.call(this)),a.__$f|=1,a.setState({})}})(o),typeof t.type=="function"?t.type.displayName||t.type.name:""))),Xo=o,Hn(n)}});Yt("__e",function(e,t,n,o){Hn(),Xo=void 0,e(t,n,o)});Yt("diffed",function(e,t){Hn(),Xo=void 0;var n;if(typeof t.type=="string"&&(n=t.__e)){var o=t.__np,a=t.props,r=n.U;if(r)for(var s in r){var l=r[s];l===void 0||o&&s in o||(l.d(),r[s]=void 0)}if(o){r||(r={},n.U=r);for(var c in o){var d=r[c],u=o[c];d===void 0?(d=sf(n,c,u,a),r[c]=d):d.o(u,a)}}}e(t)});function sf(e,t,n,o){var a=t in e&&e.ownerSVGElement===void 0,r=b(n);return{o:function(s,l){r.value=s,o=l},d:_e(function(){this.N=ol;var s=r.value.value;o[t]!==s&&(o[t]=s,a?e[t]=s:s!=null&&(s!==!1||t[4]==="-")?e.setAttribute(t,s):e.removeAttribute(t))})}}Yt("unmount",function(e,t){if(typeof t.type=="string"){var n=t.__e;if(n){var o=n.U;if(o){n.U=void 0;for(var a in o){var r=o[a];r&&r.d()}}}var s=t.__np;if(s){var l=t.props;for(var c in s)l[c]=s[c]}t.__np=void 0}else{var d=t.__c;if(d){d.__$f|=8;var u=d.__$u;u&&(d.__$u=void 0,u.d())}}e(t)});Yt("__h",function(e,t,n,o){o<3&&(t.__$f|=2),e(t,n,o)});Mt.prototype.shouldComponentUpdate=function(e,t){if(this.__R)return!0;var n=this.__$u,o=n&&n.s!==void 0;for(var a in t)return!0;if(this.__f||typeof this.u=="boolean"&&this.u===!0){var r=2&this.__$f;if(!(o||r||4&this.__$f)||1&this.__$f)return!0}else if(!(o||4&this.__$f)||3&this.__$f)return!0;for(var s in e)if(s!=="__source"&&e[s]!==this.props[s])return!0;for(var l in this.props)if(!(l in e))return!0;return!1};function lf(e,t){return Go(function(){return b(e,t)},[])}var cf=function(e){queueMicrotask(function(){queueMicrotask(e)})};function uf(){Jt(function(){for(var e;e=tl.shift();)el.call(e)})}function ol(){tl.push(this)===1&&(Q.requestAnimationFrame||cf)(uf)}var rl=function(e,t,n,o){var a;t[0]=0;for(var r=1;r<t.length;r++){var s=t[r++],l=t[r]?(t[0]|=s?1:2,n[t[r++]]):t[++r];s===3?o[0]=l:s===4?o[1]=Object.assign(o[1]||{},l):s===5?(o[1]=o[1]||{})[t[++r]]=l:s===6?o[1][t[++r]]+=l+"":s?(a=e.apply(l,rl(e,l,n,["",null])),o.push(a),l[0]?t[0]|=2:(t[r-2]=0,t[r]=a)):o.push(l)}return o},al=new Map;function sl(e){var t=al.get(this);return t||(t=new Map,al.set(this,t)),(t=rl(this,t.get(e)||(t.set(e,t=(function(n){for(var o,a,r=1,s="",l="",c=[0],d=function(f){r===1&&(f||(s=s.replace(/^\s*\n\s*|\s*\n\s*$/g,"")))?c.push(0,f,s):r===3&&(f||s)?(c.push(3,f,s),r=2):r===2&&s==="..."&&f?c.push(4,f,0):r===2&&s&&!f?c.push(5,0,!0,s):r>=5&&((s||!f&&r===5)&&(c.push(r,0,s,a),r=6),f&&(c.push(r,f,0,a),r=6)),s=""},u=0;u<n.length;u++){u&&(r===1&&d(),d(u));for(var m=0;m<n[u].length;m++)o=n[u][m],r===1?o==="<"?(d(),c=[c],r=3):s+=o:r===4?s==="--"&&o===">"?(r=1,s=""):s=o+s[0]:l?o===l?l="":s+=o:o==='"'||o==="'"?l=o:o===">"?(d(),r=1):r&&(o==="="?(r=5,a=s,s=""):o==="/"&&(r<5||n[u][m+1]===">")?(d(),r===3&&(c=c[0]),r=c,(c=c[0]).push(2,0,r),r=0):o===" "||o==="	"||o===`
`||o==="\r"?(d(),r=2):s+=o),r===3&&s==="!--"&&(r=4,c=c[0])}return d(),c})(e)),t),arguments,[])).length>1?t:t[0]}var i=sl.bind(zn);var Ae=new URLSearchParams(globalThis.location?.search??"").get("node")??"",Yo=Ae&&`api/v1/nodes/${encodeURIComponent(Ae)}/`,Un=(e,t)=>`${e?`?node=${encodeURIComponent(e)}`:"./"}${t}`;var il=["B","KiB","MiB","GiB","TiB","PiB"],df=["bit","kbit","Mbit","Gbit","Tbit","Pbit"];function Ar(e,t,n){let o=e,a=0;for(;o>=t&&a<n.length-1;)o/=t,a++;let r=a===0||o>=100?0:o>=10?1:2,s=10**r;return`${(Math.floor(o*s)/s).toFixed(r)} ${n[a]}`}var P=e=>e==null?"unknown size":Ar(e,1024,il),W=e=>e==null?"":`${fe(e)} bytes`,De=(e,t)=>(t?Ar(e*8,1e3,df):Ar(e,1024,il))+"/s";function st(e,t){return t==null?null:e>=t?100:Math.min(99,Math.floor(e/t*100))}function we(e){let t=Math.max(0,Math.floor(e));return t<60?`${t} s`:t<3600?`${Math.floor(t/60)} min ${t%60} s`:t<86400?`${Math.floor(t/3600)} h ${Math.floor(t%3600/60)} min`:`${Math.floor(t/86400)} d ${Math.floor(t%86400/3600)} h`}var A=e=>`${e.slice(0,10)}…${e.slice(-6)}`,fe=e=>e.toLocaleString("en-US"),Z=(e,t,n=t+"s")=>`${fe(e)} ${e===1?t:n}`;function ke(e){return e==null?"–":e<.1?"< 0.1 ms":`${e<10?e.toFixed(1):Math.round(e)} ms`}function gt(e){if(e==null)return"–";let t=e*100;return t===0?"0 %":t<.1?"< 0.1 %":`${t<10?t.toFixed(1):Math.round(t)} %`}var Ue=(e,t)=>e==null?"–":De(e,t);function re(e,t){if(!e)return"never";let n=(t-Date.parse(e))/1e3;return n<1?"just now":`${we(n)} ago`}var pf=/[\p{Cc}\u00ad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb]|[\u{e0000}-\u{e007f}]/gu,_=e=>String(e??"").replace(pf,t=>`\\u{${t.codePointAt(0)?.toString(16).toUpperCase()}}`);function Gn(e,t,n){if(e==null||t==null)return+(e==null)-+(t==null);let o=e<t?-1:+(e>t);return n?-o:o}var it=class extends Error{constructor(t,n){super(n.detail||n.title||`HTTP status ${t}`),this.status=t,this.code=n.code||"",this.hint=n.hint||"",this.requestId=n.request_id||"",this.keys=n.keys??[],this.waitS=0}};function N(e){if(e instanceof it)return e;let{message:t,hint:n}=Object(e);return new it(0,{detail:t??String(e),hint:n})}function Dr(e,t,n){let o=new it(0,{detail:t,hint:n});return o.code=e,o}var Qo=()=>Dr("unreachable","The node does not answer.","Is firnd still running? This page continues automatically when it is back."),qn={"X-Firn-Page":"1"},ll=()=>{};function cl(e){ll=e}function ul(e,t){let n=new it(e,t);return n.code==="token_required"&&ll(),n}async function dl(e){let t=null;try{t=await e.json()}catch{}let n=ul(e.status,t??{});return n.waitS=Number(e.headers.get("Retry-After")??0),n}async function Lr(e,t,n,o,a="default"){let r={Accept:"application/json",...qn,...o},s={method:e,cache:a,headers:r};n instanceof Blob||n instanceof Uint8Array?(r["Content-Type"]="application/octet-stream",s.body=n):n!==void 0&&(r["Content-Type"]="application/json",s.body=JSON.stringify(n));let l;try{l=await fetch(t,s)}catch{throw Qo()}if(!l.ok)throw await dl(l);return l}async function pl(e){if(e.status===204)return null;try{return await e.json()}catch{throw new it(e.status,{detail:"The answer was cut off or is not JSON."})}}var w=async(e,t,n,o)=>pl(await Lr(e,t,n,o));async function fl(e,t){let n={Accept:"*/*",Range:`bytes=0-${t-1}`},o=await Lr("GET",e,void 0,n,"no-store"),a=new Uint8Array(await o.arrayBuffer()),r=/\/(\d+)$/.exec(o.headers.get("Content-Range")??"");return{bytes:a,total:r?Number(r[1]):a.length,version:o.headers.get("ETag")??""}}async function Qt(e,t,n,o){let a=await Lr(e,t,n,o?{"If-Match":o}:{});return{json:await pl(a),version:a.headers.get("ETag")??""}}async function ml(e){let t;try{t=await fetch(e,{headers:qn})}catch{throw Qo()}if(!(t.headers.get("Content-Type")??"").startsWith("text/plain"))throw await dl(t);return t.text()}async function hl(e,t,n){try{let o=await fetch(t,{method:e,...n&&e!=="GET"&&{body:n},headers:{...qn,...n&&{"Content-Type":"application/json"}}}),a=await o.text();try{return{status:o.status,text:JSON.stringify(JSON.parse(a),null,2)}}catch{return{status:o.status,text:a.slice(0,1e5)}}}catch{return{status:0,text:Qo().message}}}var gl=(e,t)=>fetch(e,{headers:qn,signal:AbortSignal.timeout(t)}).then(n=>n.status<500,()=>!1),ff=e=>e.slice(0,1).arrayBuffer().then(()=>!0,()=>!1),mf=()=>Dr("unreadable","The browser cannot read it.","Is it a folder, or was it changed or removed since it was chosen?");function zr(e,t,n){let o=new XMLHttpRequest,a=new Promise((r,s)=>{let l=()=>{try{return JSON.parse(o.responseText)??{}}catch{return{}}};o.upload.onprogress=c=>n(c.loaded),o.onload=()=>{o.status>=200&&o.status<300?r(l()):s(ul(o.status,l()))},o.onerror=async()=>s(await ff(t)?Qo():mf()),o.onabort=()=>s(Dr("cancelled","Stopped."))});o.open("POST",e),o.setRequestHeader("Content-Type","application/octet-stream");for(let[r,s]of Object.entries(qn))o.setRequestHeader(r,s);return o.send(t),{done:a,abort:()=>o.abort()}}function hf(e){let t="";for(let n of e)t+=String.fromCharCode(n);return btoa(t).replaceAll("+","-").replaceAll("/","_").replace(/=+$/,"")}var gf=e=>Uint8Array.from(atob(e.replaceAll("-","+").replaceAll("_","/")),t=>t.charCodeAt(0)),Fe=({key:e,key_b64:t})=>t??hf(new TextEncoder().encode(e)),$f=e=>e>=32&&e<127?String.fromCharCode(e):`\\x${e.toString(16).toUpperCase().padStart(2,"0")}`,Re=({key:e,key_b64:t})=>(t==null?_(e):[...gf(t)].map($f).join(""))||"(the empty key)",Zt=(e,t)=>Fe(e)===Fe(t);function $l(e,t){let n=new Map;for(let{key:o}of e){let a=o?.indexOf("/",t.length)??-1;if(o==null||a<0)continue;let r=o.slice(0,a+1);n.set(r,(n.get(r)??0)+1)}return[...n]}var vl=e=>["",...[...e.matchAll(/\//g)].map(t=>e.slice(0,t.index+1))];function Wn(e){try{return new TextDecoder("utf-8",{fatal:!0,ignoreBOM:!0}).decode(e)}catch{return null}}var en=e=>e.split(/([\n\t])/).map((t,n)=>n%2?t:_(t)).join(""),vf=/"(?:[^"\\]+|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;function bl(e){try{if(!/^\s*[{[]/.test(e)||!JSON.parse(e))return null}catch{return null}let t=0,n="",o=()=>`
${"  ".repeat(t)}`;return(e.match(vf)??[]).map(a=>{let r=n;if(n=a,a==="{"||a==="["){let s=r==="{"||r==="["?o():"";return t++,s+a}return a==="}"||a==="]"?(t--,r==="{"||r==="["?a:o()+a):a===","?`,${o()}`:a===":"?": ":r==="{"||r==="["?o()+a:a}).join("")}var bf=e=>e>=32&&e<127?String.fromCharCode(e):".";function yl(e){let t=[];for(let n=0;n<e.length;n+=16){let o=[...e.subarray(n,n+16)],a=o.map(r=>r.toString(16).padStart(2,"0")).join(" ");t.push(`${n.toString(16).padStart(6,"0")}  ${a.padEnd(47)}  ${o.map(bf).join("")}`)}return t.join(`
`)}var D=`${Yo}api/v1`,ne=encodeURIComponent;function ue(e){let t=Object.entries(e).filter(([,n])=>n).map(([n,o])=>[n,String(o)]);return t.length?"?"+new URLSearchParams(t):""}function yf(e){let t=String(e.prefix??"");return/^[\w./:-]*$/.test(t)?e:{...e,prefix:Fe({key:t}),enc:"base64url"}}function wf(e,t){let{key:n}=e;return n&&/^[\x20-\x7e]+$/.test(n)&&!n.split("/").some(a=>a==="."||a==="..")?n.split("/").map(ne).join("/")+ue(t):Fe(e)+ue({enc:"base64url",...t})}var h={session:()=>"api/v1/session",node:()=>`${D}/node`,nodes:()=>"api/v1/nodes",storage:()=>`${D}/storage`,history:e=>`${D}/history${ue({span:e})}`,livez:()=>`${Yo}livez`,readyz:()=>`${Yo}readyz?verbose`,p2pStart:()=>`${D}/p2p/start`,p2pStop:()=>`${D}/p2p/stop`,peers:(e={})=>`${D}/peers${ue(e)}`,peer:e=>`${D}/peers/${ne(e)}`,peerPing:e=>`${D}/peers/${ne(e)}/ping`,peerBan:e=>`${D}/peers/${ne(e)}/ban`,peerUnban:e=>`${D}/peers/${ne(e)}/unban`,discovery:()=>`${D}/discovery`,topology:()=>`${D}/topology`,events:(e={})=>`${D}/events${ue(e)}`,blobs:(e={})=>`${D}/blobs${ue(e)}`,blob:(e,t={})=>`${D}/blobs/${ne(e)}${ue(t)}`,blobTicket:(e,t={})=>`${D}/blobs/${ne(e)}/ticket${ue(t)}`,blobStatus:e=>`${D}/blobs/${ne(e)}/status`,blobVerify:e=>`${D}/blobs/${ne(e)}/verify`,providers:e=>`${D}/providers${ue(e)}`,blobProviders:e=>`${D}/blobs/${ne(e)}/providers`,transfersOf:e=>`api/v1/nodes/${ne(e)}/api/v1/transfers`,blobsOf:(e,t)=>`api/v1/nodes/${ne(e)}/api/v1/blobs${ue(t)}`,config:()=>`${D}/config`,sharedSettings:()=>`${D}/cluster/settings`,openapi:()=>"openapi.json",logs:(e={})=>`${D}/logs${ue(e)}`,diag:(e={})=>`${D}/diag${ue(e)}`,bandwidth:()=>`${D}/diag/bandwidth-test`,images:(e={})=>`${D}/images${ue(e)}`,image:(e,t,n={})=>`${D}/images/${ne(e)}/${ne(t)}${ue(n)}`,imageDisk:(e,t,n)=>`${D}/images/${ne(e)}/${ne(t)}/disk${ue({hash:n})}`,placement:(e,t)=>`${D}/images/${ne(e)}/${ne(t)}/placement`,collections:(e={})=>`${D}/collections${ue(e)}`,collection:(e,t={})=>`${D}/collections/${ne(e)}${ue(t)}`,tag:e=>`${D}/tags/${ne(e)}`,docs:(e={})=>`${D}/docs${ue(e)}`,docJoin:()=>`${D}/docs/join`,doc:e=>`${D}/docs/${ne(e)}`,docShare:e=>`${D}/docs/${ne(e)}/share`,docSync:e=>`${D}/docs/${ne(e)}/sync`,docPolicy:e=>`${D}/docs/${ne(e)}/policy`,docEvents:e=>`${D}/docs/${ne(e)}/events`,docEntries:(e,t={})=>`${D}/docs/${ne(e)}/entries${ue(yf(t))}`,docEntry:(e,t,n={})=>`${D}/docs/${ne(e)}/entries/${wf(t,n)}`,authors:()=>`${D}/authors`,limits:()=>`${D}/limits`,schedules:()=>`${D}/schedules`,transfers:(e={})=>`${D}/transfers${ue(e)}`,uploads:(e={})=>`${D}/transfers${ue({direction:"upload",...e})}`,transferStats:()=>`${D}/transfers/stats`,transfer:e=>`${D}/transfers/${ne(e)}`},Zo=e=>/^[\w./:=@%?&+,-]+$/.test(e)&&!/[?&]/.test(e)?e:`'${e.replaceAll("'","'\\''")}'`;function L(e,t,{body:n,file:o,output:a}={}){let r=["curl"];return e!=="GET"&&!o&&!(e==="POST"&&n)&&r.push("-X",e),n&&r.push("--json",Zo(JSON.stringify(n))),o&&r.push("-T",Zo(o)),a&&r.push("-o",Zo(a)),r.push(Zo(new URL(t,location.href).href)),r.join(" ")}var wl=400,xf=250;function K(e,t){let n=0,o=0,a=!1,r=!1,s=0,l=u=>{clearTimeout(o),o=n?setTimeout(c,u):0};async function c(){a||document.hidden||(a=!0,r=!1,s=Date.now(),await e(),a=!1,l(r?wl:t))}document.addEventListener("visibilitychange",()=>{!document.hidden&&n&&c()});let d=()=>{n--,n||clearTimeout(o)};return{changed(){n&&!r&&(r=!0,a||l(Math.max(0,s+wl-Date.now())))},now:c,watch(){return n++,c(),d},watchLater(){return n++,l(t),d}}}function ea(e){let t=b(null),n=b(null),o=b([""]),a=b(null),r=oe(()=>o.value.length>1),s=0,l=0,c=0;async function d(){let f=++s;c=Date.now();try{let p=await e(o.value[o.value.length-1]);if(f!==s)return;Jt(()=>{t.value=p.items,a.value=p.next,n.value=null}),!p.items.length&&r.value&&m()}catch(p){f===s&&(n.value=N(p))}}function u(f){return o.value=f,d()}let m=()=>u(o.value.slice(0,-1));return{items:t,problem:n,hasPrevious:r,load:d,previousPage:m,number:oe(()=>o.value.length),hasNext:oe(()=>a.value!=null),nextPage:()=>u([...o.value,a.value??""]),firstPage:()=>u([""]),forget(){s++,Jt(()=>{t.value=null,n.value=null,o.value=[""],a.value=null})},changed(){l||=setTimeout(()=>{l=0,d()},Math.max(0,c+xf-Date.now()))}}}var _f=50,$t=b({state:"",q:""}),xl=oe(()=>$t.value.state!==""||$t.value.q!==""),tn=b({key:"added",isDown:!0}),Pe=ea(e=>w("GET",h.blobs({limit:_f,cursor:e,sort:tn.value.key,order:tn.value.isDown?"desc":"asc",...$t.value})));function on(e){return $t.value={...$t.value,...e},Pe.firstPage()}function _l(e){let t=tn.value;return tn.value={key:e,isDown:t.key===e?!t.isDown:e!=="name"},Pe.firstPage()}var nn=b(new Map);function ta(e,t){let n=new Map(nn.value);for(let o of e)t?n.set(o.hash,o):n.delete(o.hash);nn.value=n}var Fr=b(new Map);async function kf(){let e=(Pe.items.value??[]).map(t=>t.hash);if(e.length)try{let{items:t}=await w("GET",h.providers({hashes:e.join()}));Fr.value=new Map(t.map(n=>[n.hash,n.peers]))}catch{}}var kl=K(kf,3e4),Tl=kl.watch;_e(()=>{Pe.items.value&&kl.changed()});var Tf=12,Rr=b(null);async function Sf(){try{Rr.value=(await w("GET",h.blobs({limit:Tf,sort:"added",order:"desc"}))).items}catch{}}var Sl=K(Sf,3e4),Cl=Sl.watch;function Pl(){Pe.changed(),Sl.changed()}var na=[{name:"overview",title:"Overview",href:"#/"},{name:"files",title:"Files",href:"#/files"},{name:"transfers",title:"Transfers",href:"#/transfers"},{name:"machines",title:"Machines",href:"#/machines"},{name:"docs",title:"Shared",more:"settings",href:"#/docs"}],Br=[{name:"node",title:"This machine",href:"#/node"},{name:"limits",title:"Limits and schedule",href:"#/limits"},{name:"events",title:"Events",href:"#/events"},{name:"log",title:"Log",href:"#/log"},{name:"api",title:"API",href:"#/api"}],Cf=[{name:"images",title:"Images",href:"#/images",of:"files"}],Pf=[...na,...Br,...Cf],Mf={topology:"machines",peers:"machines"};function Ml(){let[,e="",t=""]=location.hash.split("/");return{page:Pf.find(o=>o.name===(Mf[e]??e))??na[0],part:t,id:/^[0-9a-f]{64}$/.test(t)?t:""}}var O=b(Ml());addEventListener("hashchange",()=>{O.value=Ml()});var R=(e,t)=>`#/${e}${t?`/${t}`:""}`;function Ge(e,t){location.hash=R(e,t)}function Ir(e,t){let n=t[0];try{let a=localStorage.getItem(e);n=t.find(r=>r===a)??n}catch{}let o=b(n);return _e(()=>{try{localStorage.setItem(e,o.value)}catch{}}),o}var rn=Ir("firn.theme",["auto","light","dark"]),X=Ir("firn.units",["bytes","bits"]),sn=Ir("firn.curl",["hidden","shown"]);_e(()=>{document.documentElement.dataset.theme=rn.value,document.documentElement.dataset.curl=sn.value});var an=b([]),Ef=1;function El(e,t,n,o){let a=Ef++;an.value=[...an.value.slice(-3),{id:a,kind:e,text:t,hint:n}],o&&setTimeout(()=>jr(a),o)}function jr(e){an.value=an.value.filter(t=>t.id!==e)}var H=e=>El("info",e,"",4e3);function U(e,t){let{message:n,hint:o}=N(e);El("error",`${t}: ${n}`,o,0)}var Of=5e3,Nf=2e3,Af=1e3,Be=b(null),Gr=b(!1),oa=b(null),Hr=0;async function Df(){let e=++Hr;try{let t=await w("GET",h.peers({limit:Af}));if(e!==Hr)return;Be.value=t.items,Gr.value=t.next!=null,oa.value=null}catch(t){e===Hr&&(oa.value=N(t))}}var Ol=oe(()=>new Map((Be.value??[]).map(e=>[e.id,e.name]))),Te=e=>Ol.value.get(e??"")??"",Lf=oe(()=>new Map([...Ol.value].map(([e,t])=>[e.slice(0,10),t]))),lt=e=>_(e).replace(/\b[0-9a-f]{10}\b/g,t=>{let n=_(Lf.value.get(t));return n?`${n} (${t})`:t}),qr=K(Df,Of),Jn=qr.now,qe=qr.watch,Xn=b(null),ln=b(null);async function zf(){let{id:e}=O.value;if(e)try{let t=await w("GET",h.peer(e));if(e!==O.value.id)return;Xn.value=t,ln.value=null}catch(t){e===O.value.id&&(ln.value=N(t))}}var Wr=K(zf,Nf),Vr=Wr.now,Nl=()=>(Xn.value=null,ln.value=null,Wr.watch()),aa=b(null),Vn=b(null);async function Ff(){try{aa.value=(await w("GET",h.discovery())).sources,Vn.value=null}catch(e){Vn.value=N(e)}}var Kr=K(Ff,1e4),Al=Kr.watch,Dl=Kr.changed;function Jr(){qr.changed(),Wr.changed(),Kr.changed()}var Rf={failed:0,connecting:1,disconnecting:2,connected:3,disconnected:4},Ur={state:e=>Rf[e.state]??9,name:e=>`${e.name?0:1}${e.name??""} ${e.id}`,rtt:e=>e.rtt_ms,loss:e=>e.loss,rx:e=>e.rx_bps,tx:e=>e.tx_bps,score:e=>e.score,reputation:e=>e.reputation,reconnects:e=>e.reconnects},Xe=b(""),Kn=b({key:"state",isDown:!1}),Ll=oe(()=>{if(!Be.value)return null;let{key:e,isDown:t}=Kn.value,n=Ur[e];return Be.value.filter(o=>Xe.value==="banned"?o.banned:!Xe.value||o.state===Xe.value).sort((o,a)=>Gn(n(o),n(a),t)||Gn(Ur.name(o),Ur.name(a),!1))});function zl(e){let t=Kn.value;Kn.value=t.key===e?{key:e,isDown:!t.isDown}:{key:e,isDown:["rx","tx","score","reconnects"].includes(e)}}var Fl=oe(()=>{if(!Be.value)return null;let e={known:Be.value.length,banned:0};for(let t of Be.value)e[t.state]=(e[t.state]??0)+1,t.banned&&e.banned++;return e});var Bf=1e3,Yr=b(null),Qn=b(null),Qr=b(!1);async function If(){try{let e=await w("GET",h.docs({limit:Bf}));Yr.value=e.items,Qr.value=e.next!=null,Qn.value=null}catch(e){Qn.value=N(e)}}var Zr=K(If,5e3),sa=Zr.now,Bl=Zr.watch,es=Zr.changed;async function Il({name:e,ticket:t}){let n=t?await w("POST",h.docJoin(),{ticket:t,...e&&{name:e}}):await w("POST",h.docs(),{name:e});return sa(),n}async function jl(e){await w("DELETE",h.doc(e.id)),sa()}var Hl=async(e,t)=>(await w("POST",h.docShare(e.id),{mode:t})).ticket,ts=b(new Set),ra=b(new Map);async function Ul(){let[e,t]=await Promise.all([w("GET",h.authors()).catch(()=>({items:[]})),w("GET",h.docEntries("node-state",{limit:1e3})).catch(()=>({items:[]}))]);ts.value=new Set(e.items.map(o=>o.id));let n=new Map;for(let{author:o,key:a}of t.items){let r=a?.split("/").find(s=>/^[0-9a-f]{64}$/.test(s));r&&n.set(o,r)}ra.value=n}var Gl=e=>ts.value.has(e)?{isOwn:!0}:{node:ra.value.get(e),name:Te(ra.value.get(e))},At=b(null),cn=b(null),dn=b([]);async function jf(){let{id:e}=O.value;if(e)try{let[t,n]=await Promise.all([w("GET",h.doc(e)),w("GET",h.docSync(e))]);if(e!==O.value.id)return;At.value=t,dn.value=n.items,cn.value=null}catch(t){e===O.value.id&&(cn.value=N(t))}}var ns=K(jf,4e3),ql=ns.now,ia=ns.changed;function Wl(){return At.value=null,cn.value=null,dn.value=[],pn.value=null,Ye.value="",Le.forget(),Le.load(),ca(),ns.watch()}async function Vl(){dn.value=(await w("POST",h.docSync(O.value.id),{})).items,ia()}var Hf=200,Ye=b("");async function Uf(e){let{id:t}=O.value,n={limit:Hf,prefix:Ye.value},o=await w("GET",h.docEntries(t,{...n,cursor:e}));for(;!o.items.length&&o.next!=null;)o=await w("GET",h.docEntries(t,{...n,cursor:o.next}));return o}var Le=ea(Uf);function la(e){return Ye.value=e,Le.firstPage()}var pn=b(null),Zn=b(null),Xr="";async function ca(){try{let e=await Qt("GET",h.docPolicy(O.value.id));Xr=e.version,pn.value=e.json,Zn.value=null}catch(e){Zn.value=N(e)}}async function Kl(e){try{let t=h.docPolicy(O.value.id),n=await Qt("PUT",t,e,Xr);Xr=n.version,pn.value=n.json}catch(t){throw N(t).code==="precondition_failed"&&await ca(),t}ia()}var os=64*1024,Ve=b(null),vt=b(null),un=b(null),fn=b(!1),eo=b(""),Yn=0;async function Dt(e="0"){let t=++Yn,n=eo.value,o=h.docEntry(O.value.id,Ve.value??{},{timeout:e,author:n});try{let a=await fl(o,os);if(t!==Yn)return;vt.value=a,un.value=null}catch(a){if(t!==Yn)return;vt.value=null,un.value=N(a)}}var Gf=32,ua=b([]);async function Jl(e){let t=new Set([e.author??"",...(Le.items.value??[]).map(a=>a.author),...ts.value,...ra.value.keys()]),n=e.key??"",o=n?await Promise.all([...t].filter(Boolean).slice(0,Gf).map(a=>w("GET",h.docEntries(O.value.id,{prefix:n,author:a,limit:1})).then(r=>r.items,()=>[]))):[];Zt(Ve.value??{},e)&&(ua.value=o.flat().filter(a=>Zt(a,e)).sort((a,r)=>r.timestamp.localeCompare(a.timestamp)))}function Qe(e){Yn++,eo.value="",Ve.value=e,vt.value=null,un.value=null,fn.value=e!=null&&e.hash==null,ua.value=[],e?.hash&&(Dt(),Jl(e))}function Xl(e){if(!(!Ve.value?.hash||fn.value||!Zt(Ve.value,e))){if(e.size){Dt(),Jl(e);return}Yn++,vt.value=null,un.value=new it(404,{code:"doc_key_not_found"})}}async function Yl(e,t,{version:n,unless:o,prefix:a}={}){let r=h.docEntry(O.value.id,e,{prefix:a}),s={...n&&{"If-Match":n},...o&&{"If-None-Match":o}},l=await w("PUT",r,t,s);Qe(l),Le.changed()}async function Ql(e,{prefix:t}={}){await w("DELETE",h.docEntry(O.value.id,e,{prefix:t})),Qe(null),Le.changed()}var qf=4e3,Wf=3e3,Vf=["content_ready","sync_started","sync_finished","neighbor_up","neighbor_down","deleted"],Nt=b(new Set);function Kf(e){let t=Fe(e);Nt.value=new Set(Nt.value).add(t),setTimeout(()=>{Nt.value=new Set([...Nt.value].filter(n=>n!==t))},qf)}function Jf(e){let t=JSON.parse(e.data);Nt.value.size<200&&Kf(t),Xl(t),Le.changed(),ia()}function Zl(){Le.changed(),ia()}function Rl(){Zl(),Ve.value?.hash&&Xl(Ve.value)}function Xf(e,t){let n=new EventSource(h.docEvents(e));for(let o of["insert_local","insert_remote"])n.addEventListener(o,Jf);for(let o of Vf)n.addEventListener(o,Zl);return n.addEventListener("reset",Rl),n.onopen=Rl,n.onerror=()=>{n.readyState===EventSource.CLOSED&&t()},n}function ec(){let{id:e}=O.value,t=null,n=0,o=()=>{clearTimeout(n),t?.close(),t=null},a=()=>{o(),!document.hidden&&(t=Xf(e,()=>{n=setTimeout(a,Wf)}))};return a(),document.addEventListener("visibilitychange",a),()=>{document.removeEventListener("visibilitychange",a),o()}}var da=`firn.user ${location.pathname}`;function Yf(){try{return localStorage.getItem(da)??""}catch{return""}}function rs(e){try{e?localStorage.setItem(da,e):localStorage.removeItem(da)}catch{}}var mn=Yf(),Ke=b(null),as=!1;async function Qf(){if(!(as||Ke.value)){as=!0;try{let e=await w("GET",h.session());e.kind==="nobody"&&(rs(""),Ke.value=e)}catch{}as=!1}}async function pa(e){let{name:t}=await w("POST",h.session(),e);rs(t??""),location.reload()}async function tc(){await w("DELETE",h.session()),rs(""),location.reload()}function nc(){cl(Qf),addEventListener("storage",e=>{e.key===da&&location.reload()})}var ls=["blob_added","blob_removed","blob_state","transfer","tag","peer","discovery","p2p","doc","access","task_error","reset"],Ze=b("waiting"),ge=b(0),Zf=1e3,ss=0,cs=()=>{},sc=`firn-events${Ae&&` ${Ae}`}`,hn="BroadcastChannel"in self?new BroadcastChannel(sc):null;function em(e){let t=Ze.value;if(Ze.value=e,e==="lost"){let n=Date.now();ss||=setTimeout(()=>{ge.value=n},Zf)}else clearTimeout(ss),ss=0,ge.value=0;e==="live"&&t==="lost"&&cs("reset",{})}function to(e){hn?.postMessage(e),ic(e)}function ic(e){e.connection?em(e.connection):e.type&&cs(e.type,e.data,e.id)}var oc=5e3,tm=5e3;function ac(){let e=0,t=null,n=()=>{if(t?.close(),!Ke.value){e=Date.now(),t=new EventSource(h.events()),t.onopen=()=>{e=Date.now(),to({connection:"live"})},t.onerror=()=>{to({connection:"lost"}),t?.readyState===EventSource.CLOSED&&setTimeout(n,2e3)};for(let o of ls)t.addEventListener(o,a=>{e=Date.now();try{let r=a.lastEventId;to({type:o,data:JSON.parse(a.data),id:r})}catch{}})}};Ze.value==="live"&&to({connection:"lost"}),n(),setInterval(async()=>{let o=Ze.value==="live";Date.now()-e<oc||await gl(h.livez(),tm)!==o&&(o&&to({connection:"lost"}),n())},oc),hn?.addEventListener("message",({data:o})=>{o.ask&&hn.postMessage({connection:Ze.value})})}function lc(e){if(cs=e,!hn||!navigator.locks){ac();return}hn.addEventListener("message",({data:t})=>ic(t)),hn.postMessage({ask:!0}),navigator.locks.request(sc,()=>(ac(),new Promise(()=>{})))}var us=500,nm=1e4,et=b([]),gn=b(""),$n=b(!1),cc=1,no=[],rc=(e,t)=>[t,...e.filter(({type:n,data:o})=>n!=="transfer"||n!==t.type||o.id!==t.data.id||o.state!==t.data.state)].slice(0,us);function uc(e,t,n){let o={n:cc++,at:Date.now(),type:e,data:t,id:n};$n.value?no=rc(no,o):et.value=rc(et.value,o)}function dc(e){$n.value=e,!e&&(et.value=[...no,...et.value].slice(0,us),no=[])}function pc(){no=[],et.value=[]}var ds=oe(()=>gn.value?et.value.filter(e=>e.type===gn.value):et.value);function om(e,t){let[n,o]=e.split("-");return`${n}-${Math.max(0,Number(o)-t)}`}var is=!1;async function fc(){if(!is){is=!0;try{let e=await w("GET",h.events({wait:"0"})),t=await w("GET",h.events({since:om(e.next,nm),wait:"0"})),n=new Set(et.value.map(a=>a.id)),o=t.events.filter(a=>!n.has(a.id)).reverse().map(a=>({n:cc++,at:0,...a}));et.value=[...et.value,...o].slice(0,us)}catch{is=!1}}}var fa=b(null),Lt=oe(()=>fa.value&&[...fa.value,...(Be.value??[]).filter(e=>e.pinned&&!e.banned&&e.last_error&&e.state!=="connected"&&!fa.value?.some(t=>t.id===e.id)).map(e=>({id:e.id,name:e.name??"",self:!1,connected:!1}))]);async function am(){try{fa.value=(await w("GET",h.nodes())).items}catch{}}var mc=K(am,1e4),ps=mc.changed,ma=mc.watch;var rm=/^\[([+!-])\](\S+) (.*)$/;function hc(e){return e.split(`
`).flatMap(t=>{let n=rm.exec(t);if(!n)return[];let[,o,a,r]=n;return[{name:a,state:o==="+"?"well":o==="!"?"degraded":"failed",text:r.replace(/^(failed|degraded): /,"")}]})}var sm=[[/not who it should|identity/,"Another node answers there. Was its key changed, or the address given to another machine? Connect with its present id."],[/banned/,"That node has banned this one. Only its operator can remove the ban."],[/enough peers/,"That node has as many links as its setting peers.max_links allows. Raise it there."],[/refused|no protocol|closed/,"The node answers but refuses the connection. Does it run a compatible version?"],[/unreachable|no route/,"This machine has no route to the address. Check its network and routes."],[/timed out|no answer|nothing was heard|timeout/,"There is no answer. Is the node running, and does a firewall let UDP through to its port?"]];function ha(e){if(e.banned)return"It is banned here. Unban it to let it connect.";if(e.state==="connected"||e.state==="connecting"&&!e.last_error)return"";if(!e.addresses.length)return"No address of it is known. Connect with id@ip:port or a ticket, or let discovery find it.";if(!e.last_error)return"";let t=e.last_error.toLowerCase();return sm.find(([n])=>n.test(t))?.[1]??"The connection is tried again automatically."}var im=[{word:"good",rttMs:50,loss:.005},{word:"fair",rttMs:200,loss:.02}];function gc({rtt_ms:e,loss:t}){return e==null&&t==null?"unknown":im.find(n=>(e??0)<=n.rttMs&&(t??0)<=n.loss)?.word??"poor"}var $c={good:"up to 50 ms, 0.5 % loss",fair:"up to 200 ms, 2 % loss",poor:"more delay or loss",unknown:"not measured",lost:"gone"};function vc(e){return e>1e3?Math.min(6,1+Math.floor(Math.log10(e/1e3)+1)):1}var V=b(null),Ie=b(null),J=b(Date.now()),bc=0;async function ct(){try{V.value=await w("GET",h.node()),Ie.value=null,bc=Date.now()-V.value.uptime_s*1e3}catch(e){Ie.value=N(e)}}var yc=K(ct,1e4),ga=yc.watchLater,wc=yc.changed,xc=()=>(J.value-bc)/1e3;setInterval(()=>{J.value=ge.value||Date.now()},1e3);var vn=b(null),oo=b(null);async function lm(){try{vn.value=hc(await ml(h.readyz())),oo.value=null}catch(e){oo.value=N(e)}}var fs=K(lm,1e4),$a=fs.changed,va=fs.watch;async function ba(e){try{await w("POST",e?h.p2pStart():h.p2pStop())}finally{ct(),fs.now()}}var ut=b(null);async function cm(){try{ut.value=await w("GET",h.storage())}catch{}}var _c=K(cm,1e4),ms=_c.changed,bn=_c.watch;var Tc=()=>({nodes:new Map,links:new Map}),Sc=({from:e,to:t})=>e<t?`${e} ${t}`:`${t} ${e}`;function um(e){let t=0;for(let n=0;n<e.length;n++)t=t*31+e.charCodeAt(n)>>>0;return t/2**32*2*Math.PI}function kc(e,t,n){let o=!1;for(let[a,r]of e)t.has(a)||r.goneAt||(r.goneAt=n,o=!0);return o}function dm(e,t,n){let o=e.nodes.get(t.id);if(o){let r=o.goneAt!==0;return Object.assign(o,{data:t,goneAt:0}),r}let a={id:t.id,data:t,links:[],degree:0,goneAt:0,x:NaN,y:NaN,radius:0};return e.nodes.set(t.id,a),n.push(a),!0}function pm(e,t){let n=Sc(t),o=e.links.get(n);if(o){let s=o.goneAt!==0;return Object.assign(o,{data:t,goneAt:0}),s}let a=e.nodes.get(t.from),r=e.nodes.get(t.to);return!a||!r||a===r?!1:(e.links.set(n,{key:n,source:a,target:r,data:t,goneAt:0}),!0)}function Cc(e){for(let t of e.nodes.values())t.links=[],t.degree=0;for(let t of e.links.values())for(let n of[t.source,t.target])n.links.push(t),t.goneAt||n.degree++}var ao=(e,t)=>e.source===t?e.target:e.source;function fm(e){let t=e;for(;;){let n=[];for(let o of t){let a=o.links.map(r=>ao(r,o)).find(r=>!Number.isNaN(r.x));if(!a)n.push(o);else{let r=um(o.id);o.x=a.x+40*Math.cos(r),o.y=a.y+40*Math.sin(r)}}if(!n.length||n.length===t.length){t=n;break}t=n}t.sort((n,o)=>o.degree-n.degree).forEach((n,o)=>{let a=14*Math.sqrt(o+.5),r=o*Math.PI*(3-Math.sqrt(5));n.x=a*Math.cos(r),n.y=a*Math.sin(r)})}function Pc(e,{nodes:t,links:n},o){let a=[],r=new Set,s=new Set,l=!1;for(let c of t)r.add(c.id),l=dm(e,c,a)||l;for(let c of n)s.add(Sc(c)),l=pm(e,c)||l;return l=kc(e.nodes,r,o)||l,l=kc(e.links,s,o)||l,l&&Cc(e),fm(a),l}function Mc(e,t){let n=a=>a.goneAt!==0&&t-a.goneAt>=6e3,o=!1;for(let[a,r]of e.links)(n(r)||n(r.source)||n(r.target))&&(e.links.delete(a),o=!0);for(let[a,r]of e.nodes)n(r)&&(e.nodes.delete(a),o=!0);return o&&Cc(e),o}var Ec=e=>[...e.links.values(),...e.nodes.values()].some(t=>t.goneAt!==0),hs=e=>e.goneAt!==0||e.source.goneAt!==0||e.target.goneAt!==0||e.source.data.state==="lost"||e.target.data.state==="lost";function yn({data:{bytes:e,free:t}}){if(t==null)return 0;let n=(e??0)+t;return n>0?(e??0)/n:1}function ro(e){let t=new Map;for(let n of e.nodes.values()){let{site:o}=n.data;o&&t.set(o,[...t.get(o)??[],n])}return t.size>1?[...t]:[]}var mm=4e3,Me=Tc(),We=b(0),io=b(0),so=b(null),ya=b(null),Je=b(!1),wa=b("");function Nc(e){We.value++,e&&io.value++}var Oc=0;function Ac(){clearTimeout(Oc),Ec(Me)&&(Oc=setTimeout(()=>{!Je.value&&Mc(Me,Date.now())&&Nc(!0),Ac()},500))}async function hm(){if(!Je.value)try{let e=await w("GET",h.topology());if(Je.value)return;Nc(Pc(Me,e,Date.now())),ya.value=e.generated_at,so.value=null,Ac()}catch(e){so.value=N(e)}}var gs=K(hm,mm),$s=gs.now,vs=gs.changed,Dc=gs.watch;function Lc(e){Je.value=e,e||$s()}var lo=oe(()=>(We.value,[...Me.nodes.values()])),xa=oe(()=>(We.value,[...Me.links.values()])),co=(e,t)=>!t||e.id.startsWith(t)||(e.data.name??"").toLowerCase().includes(t),zt=oe(()=>wa.value.trim().toLowerCase());var Rc=100,gm=1e3,uo=b(null),po=b(null),ys=b(!1),$e=({state:e})=>e==="completed"||e==="failed"||e==="cancelled",$m={running:0,queued:1,paused:2},zc=e=>$m[e.state]??3,Fc=e=>e.position||1/0,Se=oe(()=>uo.value?[...uo.value.values()].sort((e,t)=>zc(e)-zc(t)||Fc(e)-Fc(t)||0||(t.created??"").localeCompare(e.created??"")):null),Vw=oe(()=>(Se.value??[]).filter(e=>e.state==="running").reduce((e,t)=>e+(t.rate_bps||0),0));async function vm(){let e=await w("GET",h.transfers({limit:Rc}));if(ys.value=e.next!=null,e.next==null)return e.items;let t=await Promise.all(["running","queued","paused"].map(n=>w("GET",h.transfers({state:n,limit:gm}))));return[...e.items,...t.flatMap(n=>n.items)]}var bs=new Set;async function ho(){let e=new Map;bs.add(e);try{let t=new Map((await vm()).map(n=>[n.id,n]));for(let n of e.values())Bc(t,n);uo.value=t,po.value=null}catch(t){po.value=N(t)}finally{bs.delete(e)}}var bm=(e,t)=>$e(t)!==$e(e)?$e(t):e.bytes_fetched<t.bytes_fetched;function Bc(e,t){let n=e.get(t.id);n&&bm(t,n)||(e.set(t.id,t),$e(t)&&ym(e))}function Ft(e){for(let n of bs)n.set(e.id,e);let t=new Map(uo.value??[]);Bc(t,e),uo.value=t}function ym(e){let t=[...e.values()].filter($e);t.length<=Rc*2||e.delete(t.reduce((n,o)=>o.created<n.created?o:n).id)}var wm=oe(()=>new Map((Se.value??[]).filter(e=>e.state==="running"&&e.format!=="hash_seq").map(e=>[e.hash,e.bytes_done]))),Ic=e=>Math.max(e.held_bytes,wm.value.get(e.hash)??0),jc=e=>e.names.length||e.state==="complete"?void 0:(Se.value??[]).find(t=>t.hash===e.hash)?.name??void 0,tt=e=>(Se.value??[]).filter(t=>e.includes(t.state)),Hc=K(ho,5e3),Uc=Hc.watch;async function Gc(e,t){Ft(await w("PATCH",h.transfer(e),t)),Hc.changed()}var wn=b(null),fo=b(null);async function xm(){try{wn.value=await w("GET",h.transferStats()),fo.value=null}catch(e){fo.value=N(e)}}var{watch:_a,now:qc}=K(xm,2e3),ws=b(null);async function _m(){try{ws.value=await w("GET",h.history("1y"))}catch{}}var{watch:Wc}=K(_m,3e5),km=50,go=b(null),mo=b(null);async function Tm(){try{go.value=(await w("GET",h.uploads({limit:km}))).items,mo.value=null}catch(e){mo.value=N(e)}}var{watch:ka,now:Vc}=K(Tm,2e3);function xs(){ct(),Pe.load(),ho()}function Kc(){wc(),ps(),Jr(),vs()}function Sm(){$a(),Kc()}var Cm=new Set(["blob_added","blob_removed","blob_state","tag"]);function Pm(e,t,n){uc(e,t,n),e==="transfer"?Ft(t):Cm.has(e)?(Pl(),ms()):e==="peer"?Kc():e==="doc"?es():e==="p2p"?Sm():e==="discovery"?(Dl(),$a()):e==="reset"&&(xs(),$a(),ms(),ps(),Jr(),vs(),es())}function Mm(){if(Ke.value){document.title="Log in · Firn";return}let e=(Se.value??[]).filter(o=>!$e(o)).length,t=_(V.value?.name),n=ge.value?"No contact · ":e?`${e} ↓ `:"";document.title=`${n}${t?`${t} · `:""}Firn`}function Jc(){_e(Mm),_e(()=>{document.documentElement.classList.toggle("lost",ge.value>0)}),xs(),lc(Pm),_e(()=>{Ae&&Ze.value==="lost"&&ct()}),setInterval(()=>{Ie.value&&Ze.value!=="live"&&!Ke.value&&xs()},3e3)}var Em=2,Om=4,ze=b([]),Nm=1;function $o(e,t){ze.value=ze.value.map(n=>n.id===e?{...n,...t}:n)}var _s=(e,t,n,o=[])=>({id:Nm++,name:e,isFolder:t,files:n,emptyFolders:o,count:n.length,size:n.reduce((a,{file:r})=>a+r.size,0),state:"waiting",done:0,abort:null,problem:null,result:null});function ks(e){ze.value=[...ze.value,...e],Ta()}var Ts=e=>ks([...e].map(t=>_s(t.name,!1,[{path:t.name,file:t}])));function Xc(e){let t=[...e].map(n=>({path:n.webkitRelativePath,file:n}));t.length&&ks([_s(t[0].path.split("/")[0],!0,t)])}async function Am(e){let t=e.createReader(),n=[];for(;;){let o=await new Promise((a,r)=>t.readEntries(a,r));if(!o.length)return n;n.push(...o)}}async function Yc(e,t,n){let o=e.fullPath.replace(/^\//,"");if(e.isFile){let r=await new Promise((s,l)=>e.file(s,l));t.push({path:o,file:r});return}let a=await Am(e);a.length||n.push(o);for(let r of a)await Yc(r,t,n)}async function Qc(e){let t=[...e.items].map(o=>o.webkitGetAsEntry()),n=t.filter(o=>o?.isDirectory);Ts([...e.files].filter((o,a)=>!t[a]?.isDirectory));for(let o of n){if(!o)continue;let a=[],r=[];await Yc(o,a,r),ks([_s(o.name,!0,a,r)])}}var Dm=(e,t)=>zr(h.blobs({name:e.name}),e.files[0].file,t);function Lm(e,t){let[n,o]=[e,t].map(({path:a})=>a.replaceAll("/","\0"));return n<o?-1:n>o?1:0}function zm(e,t){let n=e.emptyFolders.map(d=>({path:d,kind:"folder"})),o=new Set,a=[...e.files],r=0,s=()=>{a.length=0,o.forEach(d=>d())};async function l(){for(let d=a.shift();d;d=a.shift()){let{path:u,file:m}=d,f=0,p=zr(h.blobs({name:m.name,keep:"cache"}),m,$=>{r+=$-f,f=$,t(r)});o.add(p.abort);let{hash:v}=await p.done;o.delete(p.abort),n.push({path:u,hash:v})}}async function c(){try{await Promise.all(Array.from({length:Om},l))}catch(u){throw s(),u}n.sort(Lm);let{hash:d}=await w("POST",h.collections({name:e.name}),{entries:n});return{hash:d,created:!0}}return{done:c(),abort:s}}function Ta(){let e=ze.value.filter(t=>t.state==="running").length;ze.value.filter(t=>t.state==="waiting").slice(0,Math.max(0,Em-e)).forEach(Fm)}async function Fm(e){let{id:t}=e,{done:n,abort:o}=(e.isFolder?zm:Dm)(e,a=>$o(t,{done:a}));$o(t,{state:"running",abort:o});try{let a=await n;$o(t,{state:"done",done:e.size,result:a,files:[]})}catch(a){let r=N(a),s=r.code==="cancelled"?"cancelled":"failed";$o(t,{state:s,problem:r})}Ta()}function Zc(e){$o(e,{state:"waiting",done:0,problem:null}),Ta()}function eu(e){ze.value.find(t=>t.id===e)?.abort?.(),ze.value=ze.value.filter(t=>t.id!==e),Ta()}var Rt=e=>e.state!=="running"&&e.state!=="waiting";function tu(){ze.value=ze.value.filter(e=>!Rt(e))}addEventListener("beforeunload",e=>{ze.value.some(t=>!Rt(t))&&e.preventDefault()});var Rm={copy:"M6 6V3.5h6.5V10H10M3.5 6H10v6.5H3.5z",download:"M8 2.5v7.5M4.8 7L8 10.2 11.2 7M3 13.5h10",upload:"M8 10.5V3M4.8 6L8 2.8 11.2 6M3 13.5h10",more:"M3.4 8h.1M8 8h.1M12.6 8h.1",close:"M4 4l8 8M12 4l-8 8",sun:"M8 5.2a2.8 2.8 0 100 5.6 2.8 2.8 0 000-5.6zM8 1.5v1.3M8 13.2v1.3M1.5 8h1.3M13.2 8h1.3M3.4 3.4l.9.9M11.7 11.7l.9.9M3.4 12.6l.9-.9M11.7 4.3l.9-.9",moon:"M13 9.6A5.4 5.4 0 016.4 3a5.4 5.4 0 106.6 6.6z",auto:"M2.5 3.5h11v7h-11zM6 13.5h4M8 10.5v3",plus:"M8 3.5v9M3.5 8h9",minus:"M3.5 8h9",fit:"M3 6V3h3M10 3h3v3M13 10v3h-3M6 13H3v-3",check:"M3.5 8.5l3 3 6-7",search:"M7 2.5a4.5 4.5 0 100 9 4.5 4.5 0 000-9zM10.3 10.3l3.2 3.2",gear:"M8 5.8a2.2 2.2 0 100 4.4 2.2 2.2 0 000-4.4zM8 1.8v2M8 12.2v2M1.8 8h2M12.2 8h2M3.6 3.6L5 5M11 11l1.4 1.4M3.6 12.4L5 11M11 5l1.4-1.4",down:"M4 6l4 4 4-4",right:"M6 4l4 4-4 4",warn:"M8 2.5L14 13H2zM8 6.5v3M8 11.3h.1"},se=({name:e})=>i`
<svg class=${`icon icon-${e}`} viewBox="0 0 16 16" aria-hidden="true" focusable="false">
<path d=${Rm[e]} />
</svg>`,Pa=()=>i`
<svg class="logo" viewBox="0 0 32 32" aria-hidden="true" focusable="false">
<path d="M16 5.5v21M6.9 10.75l18.2 10.5M25.1 10.75L6.9 21.25" />
<path d="M12.8 7.6L16 10.4l3.2-2.8M12.8 24.4l3.2-2.8 3.2 2.8" />
</svg>`;function Bm(e){let t=document.createElement("textarea");t.value=e,t.readOnly=!0,t.className="offscreen";let n=document.activeElement;document.body.append(t),t.select();let o=document.execCommand("copy");return t.remove(),n instanceof HTMLElement&&n.focus(),o}async function Im(e){try{return await navigator.clipboard.writeText(e),!0}catch{return Bm(e)}}async function ce(e,t){await Im(e)?H(`${t} copied`):U(new Error("the browser does not allow it; select the text instead"),`Copying ${t.toLowerCase()}`)}function I({text:e,what:t,label:n}){let o=t==="Curl command",[a,r]=M(!1);return i`
<button type="button"
class=${`button ${n?"small":"bare"} ${o?"curl":""}`} onClick=${async()=>{await ce(e,t),r(!0),setTimeout(()=>r(!1),1500)}} title=${`Copy ${t.toLowerCase()}`}
aria-label=${`Copy ${t.toLowerCase()}`}>
<${se} name=${a?"check":"copy"} />${n}
</button>`}var k=({name:e,children:t})=>i`
<div class="fact"><dt>${e}</dt><dd>${t}</dd></div>`,je=({text:e,what:t})=>i`
<span class="copied"><code class="cut" title=${e}>${e}</code>
<${I} text=${e} what=${t} /></span>`,dt=({percent:e,label:t,tone:n=""})=>i`
<progress class=${`bar ${n}`} aria-label=${t} max="100"
value=${e??void 0}></progress>`,nu={ArrowDown:1,ArrowUp:-1},Bt=(e,t)=>[...e?.querySelectorAll(t)??[]].filter(n=>n instanceof HTMLElement);function Ce({label:e,items:t,face:n,icon:o="more",onOpen:a}){let[r,s]=M(!1),l=xe(null),c=xe(null),d=()=>Bt(l.current,"[role^=menuitem]");S(()=>{if(!r)return;d()[0]?.focus();let p=v=>{v.target instanceof Node&&l.current?.contains(v.target)||s(!1)};return document.addEventListener("pointerdown",p),()=>document.removeEventListener("pointerdown",p)},[r,t.length]);let u=()=>{r||a?.(),s(!r)},m=p=>{if(p.key==="Escape"&&r)s(!1),c.current?.focus();else if(p.key==="Tab")s(!1);else if(r&&nu[p.key]){p.preventDefault();let v=d(),$=v.findIndex(g=>g===document.activeElement)+nu[p.key];v[($+v.length)%v.length].focus()}},f=p=>{s(!1),c.current?.focus(),p.run()};return i`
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
</div>`}var Sa=b(null);function ae(e){return new Promise(t=>{Sa.value={...e,resolve:t}})}function Ss(e){let t=Sa.value?.resolve;Sa.value=null,t?.(e)}function ou(){let e=xe(null),t=Sa.value;return S(()=>{t&&e.current?.showModal()},[t]),t?i`
<dialog ref=${e} class="dialog" aria-labelledby="dialog-title"
onCancel=${a=>{a.preventDefault(),Ss(null)}}>
<form onSubmit=${a=>{a.preventDefault();let r={};for(let[s,l]of new FormData(a.currentTarget))r[s]=String(l);Ss(r)}}>
<h2 id="dialog-title">${t.title}</h2>
${t.body}
<div class="dialog-actions">
<button type="button" class="button" onClick=${()=>Ss(null)}>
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
</div>`,He=({error:e,id:t})=>e&&i`
<p class="form-error" id=${t} role="alert">
${e.message}${e.hint&&i` <span>${e.hint}</span>`}</p>`,Ma=({list:e,label:t})=>(e.hasNext.value||e.hasPrevious.value)&&i`
<nav class="pager" aria-label=${t}>
<button type="button" class="button small" disabled=${!e.hasPrevious.value}
onClick=${e.previousPage}>Previous</button>
<span class="muted">Page ${e.number.value}</span>
<button type="button" class="button small" disabled=${!e.hasNext.value}
onClick=${e.nextPage}>Next</button>
</nav>`;function ve({name:e,label:t,sorting:n,onSort:o,className:a=""}){let r=n.key===e,s=n.isDown?"descending":"ascending";return i`
<th scope="col" class=${a} aria-sort=${r?s:void 0}>
<button type="button" class="sort-button" onClick=${()=>o(e)}>
${t}<span class="sort-mark" aria-hidden="true">${r?n.isDown?"↓":"↑":""}</span></button>
</th>`}var B=e=>t=>e(t.currentTarget.value),bt=({id:e,label:t,value:n,isWrong:o,onInput:a,isBare:r,name:s})=>i`
<div class="field speed-field">
<label class=${r?"offscreen":""} for=${e}>${t}</label>
<input id=${e} name=${s} type="text" autocomplete="off" spellcheck=${!1}
placeholder="no limit" value=${n} aria-invalid=${String(!!o)}
onInput=${a&&B(a)} />
</div>`,Cs=240,Ca=48;function jm(e,t){let n=Cs/Math.max(1,e.length-1),o="",a=!1;return e.forEach((r,s)=>{if(r==null){a=!1;return}let l=Ca-2-r/t*(Ca-6);o+=`${a?"L":"M"}${(s*n).toFixed(1)} ${l.toFixed(1)}`,a=!0}),o}function vo({name:e,values:t,format:n,tone:o="",span:a="the last minute"}){let r=t.filter(d=>d!=null);if(!r.length)return i`<p class="spark"><span class="spark-name">${e}</span>${" "}
<span class="muted">not measured yet</span></p>`;let s=Math.max(...r),l=n(r.at(-1)),c=jm(t,s||1);return i`
<figure class="spark">
<figcaption><span class="spark-name">${e}</span>
<strong class="num">${l}</strong>
<span class="muted num">at most ${n(s)}</span></figcaption>
<svg class=${`spark-line ${o}`} viewBox=${`0 0 ${Cs} ${Ca}`}
preserveAspectRatio="none" role="img"
aria-label=${`${e} of ${a}: ${l} now, ${n(s)} at most`}>
<path class="spark-base" d=${`M0 ${Ca-1}H${Cs}`} />
<path d=${c} />
</svg>
</figure>`}var Oa=b(!1),Ea=e=>e.dataTransfer?.types.includes("Files")??!1;function Hm(){let e=0,t=new AbortController,{signal:n}=t;return addEventListener("dragover",o=>{Ea(o)&&o.preventDefault()},{signal:n}),addEventListener("dragenter",o=>{Ea(o)&&(Oa.value=++e>0)},{signal:n}),addEventListener("dragleave",o=>{Ea(o)&&(Oa.value=--e>0)},{signal:n}),addEventListener("drop",o=>{e=0,Oa.value=!1,Ea(o)&&(o.preventDefault(),o.dataTransfer&&Qc(o.dataTransfer).catch(a=>U(a,"Reading the folder")))},{signal:n}),()=>t.abort()}function ru(){return S(Hm,[]),Oa.value&&i`
<div class="drop-zone" aria-hidden="true">
<p><${se} name="upload" /> Drop to store in this node</p>
</div>`}var au=e=>({currentTarget:t})=>{e(t.files??[]),t.value=""},Na=()=>i`
<label class="button primary file-button">
<${se} name="upload" />Add files
<input type="file" multiple onChange=${au(Ts)} />
</label>
<label class="button file-button">
Add folder
<input type="file" webkitdirectory onChange=${au(Xc)} />
</label>`,Um={waiting:"Waiting",running:"Uploading",done:"Stored",failed:"Failed",cancelled:"Stopped"},Gm={done:"good",failed:"bad",running:"busy"},su=e=>e.state==="running"&&e.done>=e.size,qm=e=>su(e)?"Storing":e.state==="done"&&!e.result?.created?"Known already":Um[e.state],Wm=({u:e})=>i`
<li class="upload" data-state=${e.state}>
<div class="transfer-head">
<span class=${`state ${Gm[e.state]??""}`}>${qm(e)}</span>
<span class="file-name">${_(e.name)}</span>
${e.isFolder&&i`<span class="muted">${e.count} files</span>`}
<span class="spring"></span>
<span class="facts-line">
${Rt(e)?P(e.size):`${P(e.done)} of ${P(e.size)}`}</span>
${e.result&&i`
<${I} text=${e.result.hash} what="Hash" label="Hash" />`}
${e.state==="failed"&&i`
<button type="button" class="button small" onClick=${()=>Zc(e.id)}>
Try again</button>`}
<button type="button" class="button bare"
aria-label=${Rt(e)?`Dismiss ${_(e.name)}`:`Stop uploading ${_(e.name)}`}
onClick=${()=>eu(e.id)}><${se} name="close" /></button>
</div>
${!Rt(e)&&i`
<${dt} percent=${su(e)?null:st(e.done,e.size)}
label=${`Upload of ${_(e.name)}`} />`}
${e.problem&&e.state==="failed"&&i`
<p class="transfer-error">${e.problem.message} ${e.problem.hint}</p>`}
</li>`;function Aa(){let e=ze.value;return e.length?i`
<div class="uploads">
<ul aria-label="Uploads">
${e.map(t=>i`<${Wm} key=${t.id} u=${t} />`)}
</ul>
${e.length>1&&e.every(Rt)&&i`
<button type="button" class="button small" onClick=${tu}>
Clear this list</button>`}
</div>`:null}var yt=({name:e,label:t,type:n="password",autocomplete:o,value:a,isFirst:r})=>i`
<div class="field">
<label for=${`login-${e}`}>${t}</label>
<input id=${`login-${e}`} name=${e} type=${n} value=${a} required
autocomplete=${o} autofocus=${r} autocapitalize="none"
spellcheck=${!1} minlength=${o==="new-password"?8:void 0} />
</div>`;async function Vm(){let e=await ae({title:"Change the password",confirm:"Change it",body:i`
<p>All other logins of ${mn} end.</p>
<${yt} name="password" label="Password until now"
autocomplete="current-password" isFirst />
<${yt} name="new_password" label="New password" autocomplete="new-password" />`});if(e)try{await pa({user:mn,password:e.password,new_password:e.new_password})}catch(t){U(t,"Changing the password")}}var Km=()=>tc().catch(e=>U(e,"Logging out")),iu=()=>mn&&i`
<${Ce} label=${`Login of ${mn}`} face=${mn} items=${[{label:"Change the password",run:Vm},{label:"Log out",run:Km}]} />`;var Jm=e=>location.assign(Un(e,location.hash)),Xm=e=>e.map(({id:t,name:n,self:o,connected:a})=>{let r=n&&e.filter(s=>s.name===n).length===1;return{label:_(n||A(t))+(r?"":` · ${A(t)}`)+(o?" (serves this page)":a?"":" (no contact)"),run:()=>Jm(o?"":r?n:t)}});function lu(){let[e,t]=M([]),n=async()=>{try{t(Xm((await w("GET",h.nodes())).items))}catch(a){U(a,"Reading the machines")}},o=_(V.value?.name||Ae)||"this machine";return i`<${Ce} label=${`${o}: show another machine`} face=${o} items=${e}
onOpen=${n} />`}function cu(){if(!Ae)return null;let e=_(V.value?.name||Ae),t=Ie.value,n=t&&t.status>=400&&t.status<500,o=_(t?.message).replace(`${Ae}: `,"").replace(/\.?$/,".");return i`
<div class=${`machine-mark ${t?"lost":""}`} role="status">
${t?i`<strong>${n?"":"No contact with "}${e}:</strong> ${o} ${t.hint}`:i`This is <strong>${e}</strong>, another machine.`}
${" "}<a href=${Un("",location.hash)}>Back</a>
</div>`}var Da=({name:e,names:t,tag:n,tags:o})=>e||t?.[0]||n||o?.[0]||"",G=e=>_(Da(e))||A(e.hash);var Ps=6,Ym=4,Qm=32,Zm=200,uu=(e,t,n,o)=>e.filter(a=>(a.name??"").toLowerCase().includes(t)||a.id.startsWith(t)).slice(0,Ym).map(a=>({href:`#/${n}/${a.id}`,kind:o,text:_(a.name)||A(a.id)})),bo=e=>e.then(t=>t.items,()=>[]),du=e=>({q:e,limit:Ps,sort:"added",order:"desc"});async function eh(e){let t=e.toLowerCase(),[n,o,a]=await Promise.all([bo(w("GET",h.blobs(du(e)))),bo(w("GET",h.nodes())),bo(w("GET",h.docs({limit:1e3})))]);return[...n.map(r=>({href:`#/files/${r.hash}`,kind:"File",text:G(r)})),...uu(o,t,"machines","Machine"),...uu(a,t,"docs","Settings")]}async function th(e,t){let n=(await bo(w("GET",h.nodes()))).filter(r=>r.connected&&r.id!==V.value?.id).slice(0,Qm),o=await Promise.all(n.map(async({id:r,name:s,self:l})=>(await bo(w("GET",h.blobsOf(r,du(e))))).map(c=>({hash:`#/files/${c.hash}`,text:G(c),kind:`File on ${_(s)||A(r)}`,at:l?"":r})))),a=new Set(t.map(r=>r.href));return o.flat().filter(({hash:r})=>!a.has(r)&&a.add(r)).slice(0,Ps).map(({hash:r,at:s,...l})=>({...l,href:Un(s,r)}))}var nh=({target:e})=>e instanceof HTMLElement&&(e.isContentEditable||["INPUT","TEXTAREA","SELECT"].includes(e.tagName));function oh(e){S(()=>{let t=n=>{n.key!=="/"||n.ctrlKey||n.metaKey||nh(n)||(n.preventDefault(),Bt(e.current,"input")[0]?.focus())};return addEventListener("keydown",t),()=>removeEventListener("keydown",t)},[])}function pu(){let e=xe(null),t=xe(0),[n,o]=M(""),[a,r]=M(null);oh(e);let s=()=>{t.current++,o(""),r(null)},l=B(m=>{let f=++t.current;o(m),m.trim()?setTimeout(async()=>{if(f!==t.current)return;let p=await eh(m.trim());f===t.current&&r(p);let v=await th(m.trim(),p);f===t.current&&v.length&&r([...p,...v])},Zm):r(null)});return i`
<form class="find" role="search" ref=${e} onSubmit=${m=>{m.preventDefault(),on({q:n.trim(),state:""}),location.hash="#/files",s()}} onKeyDown=${m=>{let f=Bt(e.current,"input, a"),p={ArrowDown:1,ArrowUp:-1}[m.key];if(m.key==="Escape")s(),f[0].blur();else if(p&&a){m.preventDefault();let v=f.findIndex($=>$===document.activeElement);f[(v+p+f.length)%f.length].focus()}}}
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
${a.length>=Ps&&i`<li class="muted">Enter lists all files.</li>`}
</ul>`}
</form>`}var ah={waiting:["idle","Connecting"],live:["good","Live"],lost:["bad","No contact"]};function rh(){let[e,t]=ah[Ze.value];return i`
<span class=${`pill ${e}`} role="status" title=${t}>
<span class="dot"></span><span class="pill-text">${t}</span></span>`}var sh={auto:{next:"light",name:"as the system"},light:{next:"dark",name:"light"},dark:{next:"auto",name:"dark"}};function ih(){let{next:e,name:t}=sh[rn.value],n=X.value==="bits",o=sn.value==="shown",a=[...Br.map(r=>({label:r.title,run:()=>{location.hash=r.href}})),{label:"Speeds in bits",isOn:n,hasLine:!0,run:()=>{X.value=n?"bytes":"bits"}},{label:`Colours: ${t}`,run:()=>{rn.value=e}},{label:"Show curl commands",isOn:o,run:()=>{sn.value=o?"hidden":"shown"}}];return i`<${Ce} label="More pages and settings" icon="gear" items=${a} />`}function lh(){let{page:e}=O.value;return i`
<nav class="pages" aria-label="Pages">
${na.map(t=>i`
<a key=${t.name} href=${t.href}
aria-current=${t.name===(e.of??e.name)?"page":void 0}>
${t.title}${t.more&&i`<span class="long"> ${t.more}</span>`}</a>`)}
</nav>`}var ch=()=>!Ae&&ge.value>0&&i`
<div class="machine-mark lost" role="alert">
<strong>No contact with ${_(V.value?.name)||"the node"} since
${" "}${new Date(ge.value).toLocaleTimeString()}.</strong>
${" "}What you see is from before. Is firnd still running? This page continues
automatically when it is back.
</div>`,fu=()=>i`
<header class="top">
<h1 class="brand"><${Pa} /><span class="brand-name">Firn</span></h1>
<${lu} />
<${lh} />
<span class="spring"></span>
<${pu} />
<${rh} />
<${ih} />
<${iu} />
</header>
<${ch} />
<${cu} />`,mu=()=>i`
<div class="notices" role="status" aria-live="polite">
${an.value.map(e=>i`
<div key=${e.id} class=${`notice ${e.kind}`}>
<div>
<p>${_(e.text)}</p>
${e.hint&&i`<p class="muted">${e.hint}</p>`}
</div>
<button type="button" class="button bare" aria-label="Dismiss"
onClick=${()=>jr(e.id)}><${se} name="close" /></button>
</div>`)}
</div>`;var uh=["get","post","put","patch","delete"];function La(e,t){let n=/^#\/(.+)$/.exec(t?.$ref??"");if(!n)return t;let o=n[1].split("/").reduce((a,r)=>a?.[r],e);return{...La(e,o),...t,$ref:void 0}}function dh(e,t){let n=La(e,t),o=La(e,n.schema)??{};return{name:n.name,in:n.in,required:!!n.required,description:n.description??"",example:String(n.example??o.default??""),values:o.enum??[]}}function ph(e){let t=e?.example??Object.values(e?.examples??{})[0]?.value;return t==null?"":JSON.stringify(t,null,2)}var gu=e=>Object.entries(e.paths).flatMap(([t,n])=>uh.filter(o=>n[o]).map(o=>{let a=n[o],r=La(e,a.requestBody)?.content??{},s=r["application/json"]?"application/json":Object.keys(r)[0]??"";return{id:a.operationId,method:o.toUpperCase(),path:t,tag:a.tags?.[0]??"others",summary:a.summary??"",description:a.description??"",params:[...n.parameters??[],...a.parameters??[]].map(l=>dh(e,l)),bodyType:s,bodyExample:s==="application/json"?ph(r[s]):""}}));function $u(e,t){let n=e.path.replace(/^\//,"").replace(/\{([^}]+)\}/g,(a,r)=>t[r]?t[r].split("/").map(encodeURIComponent).join("/"):a),o=new URLSearchParams(e.params.filter(a=>a.in==="query"&&t[a.name]).map(a=>[a.name,t[a.name]]));return String(o)?`${n}?${o}`:n}var hu=e=>`'${e.replaceAll("'","'\\''")}'`,Ms={curl:({method:e,url:t,body:n})=>["curl",e==="GET"?"":`-X ${e}`,n&&`--json ${hu(n)}`,hu(t)].filter(Boolean).join(" "),Python:({method:e,url:t,body:n})=>["import json, urllib.request","","request = urllib.request.Request(",`    ${JSON.stringify(t)}, method=${JSON.stringify(e)},`,...n?['    headers={"Content-Type": "application/json"},',`    data=${JSON.stringify(n)}.encode(),`]:[],")","with urllib.request.urlopen(request) as answer:","    print(json.load(answer))"].join(`
`),JavaScript:({method:e,url:t,body:n})=>[`const answer = await fetch(${JSON.stringify(t)}, {`,`  method: ${JSON.stringify(e)},`,...n?["  headers: { 'Content-Type': 'application/json' },",`  body: ${JSON.stringify(n)},`]:[],"});","console.log(await answer.json());"].join(`
`)};var Es=b(null),za=b(null);async function vu(){try{Es.value=gu(await w("GET",h.openapi())),za.value=null}catch(e){za.value=N(e)}}var fh=({of:e,value:t,onInput:n,id:o})=>i`
<div class="field">
<label for=${o}>${e.name}${e.required?"":" (optional)"}</label>
${e.values.length?i`
<select id=${o} value=${t} onChange=${B(n)}>
<option value=""></option>
${e.values.map(a=>i`<option key=${a} value=${a}>${a}</option>`)}</select>`:i`<input id=${o} type="text" autocomplete="off" spellcheck=${!1}
placeholder=${e.example} value=${t} onInput=${B(n)} />`}
${e.description&&i`<p class="muted small-print">${e.description}</p>`}
</div>`;function mh({of:e}){let[t,n]=M({}),[o,a]=M(e.bodyExample),[r,s]=M("curl"),[l,c]=M(null),d=$u(e,t),u=!d.includes("{"),m={method:e.method,url:new URL(d,location.href).href,body:o},f=Ms[r](m);return i`
<form class="trial" onSubmit=${async v=>{v.preventDefault(),c(await hl(e.method,d,o))}}>
${e.params.filter(v=>v.in!=="header").map(v=>i`
<${fh} key=${v.name} of=${v} id=${`${e.id}-${v.name}`} value=${t[v.name]??""}
onInput=${$=>n({...t,[v.name]:$})} />`)}
${e.bodyType==="application/json"&&i`
<div class="field wide"><label for=${`${e.id}-body`}>Body</label>
<textarea id=${`${e.id}-body`} rows="6" spellcheck=${!1} value=${o}
onInput=${B(a)}></textarea></div>`}
<div class="wide code-box">
<div class="card-head"><div class="segments" role="group" aria-label="Language">
${Object.keys(Ms).map(v=>i`
<button type="button" class="button small" key=${v} aria-pressed=${String(v===r)}
onClick=${()=>s(v)}>${v}</button>`)}</div>
<${I} text=${f} what="Request" />
<span class="spring"></span>
<button type="submit" class="button primary" disabled=${!u}>Try it</button></div>
<pre class="value">${f}</pre>
</div>
${l&&i`
<div class="wide" role="status"><p><span class=${`state ${l.status>0&&l.status<400?"good":"bad"}`}>${l.status||"No answer"}</span></p>
<pre class="value" tabindex="0" aria-label="Answer">${en(l.text)}</pre></div>`}
</form>`}function hh({of:e}){let[t,n]=M(!1);return i`
<li class="operation">
<button type="button" class="fold-button" aria-expanded=${String(t)}
onClick=${()=>n(!t)}><${se} name=${t?"down":"right"} />
<span class=${`method ${e.method.toLowerCase()}`}>${e.method}</span>
<code>${e.path}</code><span class="muted">${e.summary}</span></button>
${t&&i`
${e.description&&i`<p class="operation-text">${e.description}</p>`}
<${mh} of=${e} />`}
</li>`}function bu(){let[e,t]=M("");S(()=>{vu()},[]);let n=e.trim().toLowerCase(),o=(Es.value??[]).filter(r=>`${r.method} ${r.path} ${r.summary} ${r.id}`.toLowerCase().includes(n)),a=[...new Set(o.map(r=>r.tag))];return i`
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
${za.value&&i`<${F} problem=${za.value}
doing="Reading the description:" onRetry=${vu} />`}
${a.map(r=>i`
<section key=${r} aria-label=${r}><h3>${r}</h3>
<ul class="operations">${o.filter(s=>s.tag===r).map(s=>i`
<${hh} key=${s.id} of=${s} />`)}</ul></section>`)}
${Es.value&&!o.length&&i`<p class="muted">Nothing is like that.</p>`}
</section>
</main>`}var pt=e=>_(e.name)||A(e.id),wu=({doc:e})=>i`
<p><strong>${pt(e)}</strong><br /><code class="wrap">${e.id}</code></p>`;async function xu(e,t){try{await ce(await Hl(e,t),"Ticket")}catch(n){U(n,`Sharing ${pt(e)}`)}}var _u=e=>xu(e,"read");async function ku(e){await ae({title:"Let others write?",confirm:"Copy the ticket",body:i`<${wu} doc=${e} />
<p>Everyone with this ticket can write into the document for good: the ticket
cannot be revoked.</p>`})&&await xu(e,"write")}async function Tu(e){if(await ae({title:"Remove this document from this node?",confirm:"Remove",danger:!0,body:i`<${wu} doc=${e} />
<p>All its entries are deleted on this node. Other nodes keep theirs, and with a
ticket of one of them this node can join again.</p>`})){O.value.id===e.id&&Ge("docs");try{await jl(e),H(`${pt(e)} is removed`)}catch(n){U(n,`Removing ${pt(e)}`)}}}var Su=e=>[{label:"Copy ticket to read",run:()=>_u(e)},...e.capability==="write"?[{label:"Copy ticket to write…",run:()=>ku(e)}]:[],{label:"Copy id",run:()=>ce(e.id,"Document id")},{label:"Copy curl: entries",run:()=>ce(L("GET",h.docEntries(e.id)),"Curl command")},...e.shared?[]:[{label:"Remove…",danger:!0,run:()=>Tu(e)}]],gh=20,$h=({entry:e,list:t})=>i`
<p>An entry removes all longer keys that begin with its own key.
<strong class="file-name"> ${Re(e)} </strong>would remove:</p>
<ul class="key-names">${t.map(n=>i`
<li><code class="wrap">${Re(n)}</code></li>`)}</ul>
${t.length>=gh&&i`<p>and perhaps more.</p>`}`;async function Cu(e,t,n){try{await n({})}catch(o){let a=N(o);if(a.code!=="doc_removes_keys")throw o;if(!await ae({title:"Other keys would be removed too",confirm:t,danger:!0,body:i`<${$h} entry=${e} list=${a.keys} />`}))return!1;await n({prefix:"true"})}return!0}var Pu=(e,t,n)=>Cu(e,"Write, and remove them",o=>Yl(e,t,{...n,...o}));async function Mu(e){if(await ae({title:"Delete this key?",confirm:"Delete",danger:!0,body:i`<p class="file-name"><strong>${Re(e)}</strong></p>
<p>It is deleted on all nodes that have the document.</p>`}))try{await Cu(e,"Delete all of them",n=>Ql(e,n))&&H("The key is deleted")}catch(n){U(n,`Deleting ${Re(e)}`)}}var vh=({d:e})=>i`
<div class="action-row">
<button type="button" class="button small" onClick=${()=>_u(e)}>
Copy ticket to read</button>
${e.capability==="write"&&i`
<button type="button" class="button small" onClick=${()=>ku(e)}>
Copy ticket to write…</button>`}
<${I} text=${L("GET",h.doc(e.id))} what="Curl command" label="curl" />
${!e.shared&&i`
<button type="button" class="button small" onClick=${()=>Tu(e)}>Remove…</button>`}
</div>`;function Eu(){let e=At.value;return cn.value?i`<${F} problem=${cn.value}
doing="Reading the document:" onRetry=${ql} />
<p><a href=${R("docs")}>All documents</a></p>`:e?i`
<div class="card-head">
<h2 class="file-name" id="doc-title">${pt(e)}</h2>
${e.shared&&i`<span class="state">Cluster</span>`}
${e.capability==="read"&&i`<span class="state">Read only</span>`}
${e.syncing>0&&i`<span class="state busy">Syncing</span>`}
<span class="spring"></span>
<a class="button small" href=${R("docs")}>All documents</a>
</div>
<dl class="facts tight doc-facts">
<${k} name="Id"><${je} text=${e.id} what="Document id" /></${k}>
<${k} name="Entries">${fe(e.entries)}</${k}>
<${k} name="Size"><span title=${W(e.bytes)}>${P(e.bytes)}</span></${k}>
<${k} name="Values not here yet">${fe(e.missing)}</${k}>
<${k} name="Neighbours">${fe(e.peers)}</${k}>
<${k} name="Last sync">${re(e.last_sync,J.value)}</${k}>
</dl>
<${vh} d=${e} />`:i`<p class="muted">Reading…</p>`}var bh=({p:e})=>e.syncing?i`<span class="state busy">Syncing</span>`:e.error?i`<span class="state bad">Failed</span>`:e.neighbor?i`<span class="state good" title="It is notified of changes at once">Live</span>`:i`<span class="state">Known</span>`,yh=({p:e})=>i`
<tr data-id=${e.peer}>
<th scope="row"><a href=${R("peers",e.peer)} title=${e.peer}>
${_(Te(e.peer))||A(e.peer)}</a></th>
<td><${bh} p=${e} /></td>
<td class="num">${re(e.last_ok,J.value)}</td>
<td class="num" title=${`${P(e.bytes_in)} in ${fe(e.rounds)} messages`}>${fe(e.entries_in)}</td>
<td class="num" title=${P(e.bytes_out)}>${fe(e.entries_out)}</td>
<td class="num extra" title="Time from the write there to its arrival here">${e.lag_ms?ke(e.lag_ms):"–"}</td>
</tr>
${(e.error||e.refused>0||e.conflicts>0)&&i`
<tr class="trouble"><td colspan="6">
${e.error&&i`<span class="transfer-error">${_(e.error)}</span> `}
${e.conflicts>0&&i`<span class="muted">${fe(e.conflicts)} older than what was here. </span>`}
${e.refused>0&&i`<span class="transfer-error">${fe(e.refused)} forged or malformed.</span>`}
</td></tr>`}`;function wh(){let[e,t]=M(!1);return i`<button type="button" class="button small" disabled=${e}
onClick=${async()=>{t(!0);try{await Vl()}catch(o){U(o,"Syncing")}t(!1)}}>${e?"Syncing…":"Sync now"}</button>`}var Ou=()=>i`
<section class="card sync-card" aria-labelledby="sync-title">
<div class="card-head">
<h2 id="sync-title">Sync</h2>
<span class="spring"></span>
<${I} text=${L("GET",h.docSync(O.value.id))}
what="Curl command" label="curl" />
<${wh} />
</div>
${dn.value.length?i`
<table class="table dense">
<caption class="offscreen">Peers that have this document</caption>
<thead><tr><th scope="col">Peer</th><th scope="col">State</th>
<th scope="col" class="num">Last</th>
<th scope="col" class="num" title="Entries from it">In</th>
<th scope="col" class="num" title="Entries to it">Out</th>
<th scope="col" class="num extra">Lag</th></tr></thead>
<tbody>${dn.value.map(e=>i`<${yh} key=${e.peer} p=${e} />`)}</tbody>
</table>`:i`
<p class="muted">This node knows no other node with this document. Another node
can join with a ticket.</p>`}
</section>`;async function Os(e){try{return await Kl({fetch:"everything",...pn.value,...e}),H("The policy is changed"),!0}catch(t){return U(N(t).code==="precondition_failed"?{message:"somebody else changed it meanwhile; it was read again"}:t,"Changing the policy"),!1}}var yu=e=>e.key!=null||e.key_b64!=null?`the key ${Re(e)}`:`keys that begin with ${Re({key:e.prefix,key_b64:e.prefix_b64})}`,xh=({rule:e,rest:t})=>i`
<li class="schedule-entry"><span class="file-name">${yu(e)}</span>
<button type="button" class="button small" aria-label=${`Remove: ${yu(e)}`}
onClick=${()=>Os({except:t})}>Remove</button></li>`;function _h({rules:e}){let[t,n]=M("prefix"),[o,a]=M("");return i`
<form class="rule-form" onSubmit=${async s=>{s.preventDefault(),o&&await Os({except:[...e,{[t]:o}]})&&a("")}}>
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
</form>`}function kh(){let e=pn.value;if(Zn.value&&!e)return i`<${F} problem=${Zn.value}
doing="Reading the policy:" onRetry=${ca} />`;if(!e)return i`<p class="muted">Reading…</p>`;let t=e.except??[];return i`
<div class="rule-form">
<label for="policy-fetch">Fetch</label>
<select id="policy-fetch" class="narrow" value=${e.fetch}
onChange=${B(n=>Os({fetch:n==="nothing"?n:"everything"}))}>
<option value="everything">everything</option>
<option value="nothing">nothing</option></select>
<span>${t.length?"except":""}</span>
</div>
${t.length>0&&i`
<ul>${t.map(n=>i`<${xh} key=${JSON.stringify(n)} rule=${n}
rest=${t.filter(o=>o!==n)} />`)}</ul>`}
<${_h} rules=${t} />`}var Nu=()=>i`
<section class="card policy-card" aria-labelledby="policy-title">
<div class="card-head">
<h2 id="policy-title">Values kept here</h2>
<span class="spring"></span>
<${I} text=${L("GET",h.docPolicy(O.value.id))}
what="Curl command" label="curl" />
</div>
<${kh} />
<p class="muted small-print">This node has all keys in any case, and fetches every
value that somebody reads here.</p>
</section>`;function Ns(e,t){return/\.json$/i.test(e)?"json":/\.ya?ml$/i.test(e)?"yaml":/^\s*[{[]/.test(t)?"json":""}var Th=(e,t)=>`line ${e.slice(0,t).split(`
`).length}`;async function Au(e,t){try{return t==="json"&&JSON.parse(e),t==="yaml"&&(await import("./yaml.js")).load(e),""}catch(n){let{message:o,mark:a,reason:r}=Object(n);if(a)return`line ${a.line+1}: ${r}`;let s=/position (\d+)/.exec(o)?.[1];return s?`${Th(e,Number(s))}: ${o.replace(/ (in JSON )?at position .*/s,"")}`:String(o)}}var Sh=/("(?:[^"\\\n]|\\.)*")(\s*:)?|(-?\b\d+(?:\.\d+)?(?:[eE][-+]?\d+)?\b)|\b(true|false|null)\b/g,Ch=/^([ \t]*(?:- +)*)([^\s#:'"[{&*!|>%@`-][^:#\n]*|"[^"\n]*")(?=:(?:\s|$))|(#[^\n]*)|("(?:[^"\\\n]|\\.)*"|'[^'\n]*')|(?<=[:[,-] )(-?\d+(?:\.\d+)?)(?=\s*(?:$|[,\]#}]))|\b(true|false|null|yes|no)\b(?=\s*(?:$|[,\]#}]))/gm;function Ph(e,t){let[n,o,a,r,s,l,c]=e;return t==="json"?o?[[a?"key":"text",o],["",a??""]]:[[r?"number":"word",n]]:a?[["",o],["key",a]]:[[r?"comment":s?"text":l?"number":c?"word":"",n]]}function Du(e,t){if(!t)return[["",e]];let n=new RegExp(t==="json"?Sh:Ch),o=[],a=0;for(let r=n.exec(e);r;r=n.exec(e))o.push(["",e.slice(a,r.index)],...Ph(r,t)),a=r.index+r[0].length,r[0]||n.lastIndex++;return[...o,["",e.slice(a)]].filter(([,r])=>r)}var Mh=30;function zu({id:e}){let{isOwn:t,name:n,node:o}=Gl(e);return t?i`<span title=${`Author ${e}`}>this node</span>`:i`<span title=${`Author ${e}`}>
${_(n)||i`<code>${(o??e).slice(0,10)}</code>`}</span>`}var Eh={ArrowDown:1,ArrowUp:-1};function Oh(e){let t=Eh[e.key];if(!t)return;let n=Bt(e.currentTarget,".key-name"),o=n[n.findIndex(a=>a===document.activeElement)+t];o&&(e.preventDefault(),o.focus())}var Nh=({entry:e,isChosen:t,isFresh:n,isStop:o})=>i`
<tr class=${`${t?"selected":""} ${n?"fresh":""}`}
data-key=${Fe(e)}>
<th scope="row"><button type="button" class="link-button key-name"
aria-pressed=${String(t)} tabindex=${o?0:-1}
onClick=${()=>Qe(e)}>${Re(e)}</button></th>
<td class="num" title=${W(e.size)}>${P(e.size)}
${!e.held&&i`<br /><span class="state warn">not here yet</span>`}</td>
<td class="num second">${re(e.timestamp,J.value)}</td>
<td class="extra"><${zu} id=${e.author} /></td>
</tr>`;function Ah({list:e}){let t=vl(Ye.value),n=$l(e,Ye.value);if(t.length===1&&!n.length)return null;let o=a=>_(a.slice(a.lastIndexOf("/",a.length-2)+1));return i`
<nav class="folders" aria-label="Keys that begin alike">
${t.map(a=>i`
<button type="button" class="link-button" key=${a}
aria-current=${a===Ye.value?"true":void 0}
onClick=${()=>la(a)}>${a?o(a):"All"}</button>`)}
${n.slice(0,Mh).map(([a])=>i`
<button type="button" class="tag folder" key=${a}
onClick=${()=>la(a)}>${o(a)}</button>`)}
</nav>`}var Lu=0,Dh=B(e=>{clearTimeout(Lu),Lu=setTimeout(()=>la(e),300)});function Lh({list:e}){let t=Ve.value,n=t?.hash?e.findIndex(o=>Zt(t,o)):-1;return i`
<div class="table-box keys-box">
<table class="table keys">
<caption class="offscreen">Keys</caption>
<thead><tr><th scope="col">Key</th><th scope="col" class="num">Size</th>
<th scope="col" class="num second">Written</th>
<th scope="col" class="extra">By</th></tr></thead>
<tbody onKeyDown=${Oh}>${e.map((o,a)=>i`
<${Nh} key=${Fe(o)} entry=${o}
isChosen=${a===n} isStop=${a===Math.max(0,n)}
isFresh=${Nt.value.has(Fe(o))} />`)}</tbody>
</table>
</div>`}function zh(){let e=Le.items.value;return Le.problem.value&&!e?i`<${F} problem=${Le.problem.value}
doing="Reading the keys:" onRetry=${Le.load} />`:e?i`
<${Ah} list=${e} />
${e.length?i`<${Lh} list=${e} />`:i`
<div class="empty"><p><strong>${Ye.value?"No key begins with this.":"This document is empty."}</strong></p></div>`}
<${Ma} list=${Le} label="Pages of keys" />`:i`<p class="muted">Reading…</p>`}var Fu=()=>i`
<section class="card keys-card" aria-labelledby="keys-title">
<div class="card-head">
<h2 id="keys-title">Keys</h2>
<span class="spring"></span>
<label class="offscreen" for="key-prefix">Keys that begin with</label>
<input id="key-prefix" class="search" type="search" placeholder="Begins with…"
autocomplete="off" spellcheck=${!1} value=${Ye.value}
onInput=${Dh} />
<${I} text=${L("GET",h.docEntries(O.value.id,{prefix:Ye.value}))}
what="Curl command" label="curl" />
${At.value?.capability==="write"&&i`
<button type="button" class="button small" onClick=${()=>Qe({})}>New key</button>`}
</div>
<${zh} />
</section>`;function Fh({bytes:e,total:t}){let n=Wn(e)??(t>e.length?Wn(Rh(e)):null),o=n!=null&&t===e.length?bl(n):null,a=[["Hex",()=>yl(e)]];return n!=null&&a.unshift(["Text",()=>en(n)]),o!=null&&a.unshift(["JSON",()=>en(o)]),a}function Rh(e){let t=e.length;for(;t>0&&(e[t-1]&192)===128;)t--;return e.subarray(0,Math.max(0,t-1))}function Ru(e,t){let[n,o]=M("");return S(()=>{let a=!0,r=Ns(e,t);return Au(t,r).then(s=>{a&&o(s&&`This is not valid ${r.toUpperCase()}: ${s}.`)}),()=>{a=!1}},[e,t]),n}function Bh({text:e,name:t}){return Du(e,Ns(t,e)).map(([n,o])=>n?i`<span class=${`code-${n}`}>${o}</span>`:o)}function Ih({v:e}){let[t,n]=M(""),o=Fh(e),[a,r]=o.find(([d])=>d===t)??o[0],s=Ve.value?.key??"",l=e.total===e.bytes.length,c=Ru(s,a!=="Hex"&&l?Wn(e.bytes)??"":"{}");return i`
<div class="value-head">
<div class="segments" role="group" aria-label="Shown as">
${o.map(([d])=>i`
<button type="button" class="button small" key=${d}
aria-pressed=${String(d===a)} onClick=${()=>n(d)}>${d}</button>`)}
</div>
<span class="facts-line" title=${W(e.total)}>${P(e.total)}</span>
</div>
${c&&i`<p class="note"><span class="state warn">Check it</span> ${c}</p>`}
<pre class="value" tabindex="0" aria-label="Value">${a==="Hex"?r():i`<${Bh} text=${r()} name=${s} />`}</pre>
${e.total>e.bytes.length&&i`
<p class="muted">The first ${P(os)} of ${P(e.total)}. Download it to
see the rest.</p>`}`}var jh=e=>(Re(e).split("/").pop()??"").replace(/[^\w.-]+/g,"_").replace(/^\.+/,"")||"value",Hh=({entry:e,mayWrite:t})=>i`
<div class="action-row">
${t&&i`
<button type="button" class="button small"
onClick=${()=>{fn.value=!0}}>Edit</button>
<button type="button" class="button small" onClick=${()=>Mu(e)}>Delete…</button>`}
<a class="button small" download=${jh(e)}
href=${h.docEntry(O.value.id,e)}>Download</a>
<${I} text=${L("GET",h.docEntry(O.value.id,e))}
what="Curl command" label="curl" />
</div>`;function Uh({entry:e}){let t=un.value;return t?.code==="doc_value_missing"?i`
<div class="note"><p><strong>This value is not here yet.</strong>${" "}
${P(e.size)}, <code title=${e.hash}>${A(e.hash??"")}</code></p></div>
<div class="action-row"><button type="button" class="button small"
onClick=${()=>Dt("30")}>Fetch it now</button></div>`:t?.code==="doc_key_not_found"?i`<p class="note"><strong>This key was deleted.</strong></p>`:t?i`<${F} problem=${t} doing="Reading the value:"
onRetry=${()=>Dt()} />`:vt.value?i`<${Ih} v=${vt.value} />`:i`<p class="muted">Reading…</p>`}var Gh=6e4;function qh(){let e=ua.value;if(e.length<2)return null;let t=Date.parse(e[0].timestamp)-Date.parse(e[1].timestamp)<Gh,n=o=>{eo.value=o,Dt()};return i`
<section aria-label="History">
<h3>History</h3>
${t&&e[0].hash!==e[1].hash&&i`
<p class="note"><span class="state warn">Conflict</span> Two machines wrote different values
within a minute. The newest one counts.</p>`}
<ol class="versions">${e.map((o,a)=>i`
<li key=${o.author}><${zu} id=${o.author} />
<span class="muted">${re(o.timestamp,J.value)}, ${P(o.size)}${a===0&&", counts"}</span>
<span class="spring"></span>
<button type="button" class="button small"
aria-pressed=${String((eo.value||e[0].author)===o.author)}
onClick=${()=>n(o.author)}>Show</button></li>`)}</ol>
</section>`}function Wh(e){Qe(null),Bt(document.body,`[data-key="${Fe(e)}"] .key-name`)[0]?.focus()}function Bu(){let e=xe(null),t=Ve.value,n=t?.hash==null;return S(()=>{e.current?.scrollIntoView({block:"nearest"})},[t&&!n&&Fe(t)]),t?i`
<section class="card value-card" ref=${e} aria-labelledby="value-title">
<div class="card-head">
<h2 class="file-name" id="value-title">${n?"New key":Re(t)}</h2>
<span class="spring"></span>
<button type="button" class="button small" onClick=${()=>n?Qe(null):Wh(t)}>Close</button>
</div>
${fn.value?i`<${Jh} key=${n?"":Re(t)} entry=${t} isNew=${n} />`:i`
<${Hh} entry=${t} mayWrite=${At.value?.capability==="write"} />
<${Uh} entry=${t} />
<${qh} />`}
</section>`:null}function Vh(e){if(!e||e.total>e.bytes.length)return null;let t=Wn(e.bytes);return t==null||/[\r\0]/.test(t)?null:t}var Kh={message:"Somebody else has written this key meanwhile.",hint:"Copy your text, then leave this form to see the new value."};function Jh({entry:e,isNew:t}){let[n]=M(vt.value),o=t?"":Vh(n),[a,r]=M(""),[s,l]=M(o??""),[c,d]=M(null),[u,m]=M(null),[f,p]=M(!1),v=Ru(t?a:e.key??"",s),$=({currentTarget:x})=>d(x.files?.[0]??null),g=()=>t?Qe(null):(fn.value=!1,Dt());return i`
<form class="value-form" onSubmit=${async x=>{x.preventDefault();let E=c??new TextEncoder().encode(s),T=t?{key:a}:e;if(t&&!a)return m({message:"The key is missing."});if(!(E instanceof File?E.size:E.length))return m({message:"A value has at least one byte."});p(!0),m(null);try{if(await Pu(T,E,t?{unless:"*"}:{version:n?.version}))return H("The value is written")}catch(j){let ee=N(j);ee.code!=="precondition_failed"?m(ee):m(t?{message:"This key has a value already; choose it in the list."}:Kh)}return p(!1)}} novalidate>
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
${en(s)!==s&&i`<p class="muted">The text has characters
that are invisible or change the direction of writing.</p>`}</div>`}
${c&&i`<p class="note file-name">${Re({key:c.name})}, ${P(c.size)}</p>`}
<div class="action-row">
<button type="submit" class="button primary" disabled=${f||o==null&&!c}>
${f?"Writing…":"Save"}</button>
<button type="button" class="button" onClick=${g}>Cancel</button>
<span class="button file-button">From a file…
<input type="file" aria-label="Value from a file"
onChange=${$} /></span>
</div>
<${He} error=${u} />
</form>`}var Xh=({doc:e})=>i`
<tr data-id=${e.id}>
<th scope="row"><a href=${R("docs",e.id)}>${pt(e)}</a>
<span class="sub muted">${e.name&&i`<code>${A(e.id)}</code>`}
${e.shared&&i`<span title="All nodes of the cluster have it">cluster</span>`}
${e.capability==="read"&&i`<span>read only</span>`}</span></th>
<td class="num">${fe(e.entries)}</td>
<td class="num" title=${W(e.bytes)}>${P(e.bytes)}</td>
<td class="num second">${e.missing?i`
<span class="state warn">${fe(e.missing)}</span>`:"0"}</td>
<td class="num extra">${fe(e.peers)}</td>
<td class="extra">${e.syncing?i`<span class="state busy">Syncing</span>`:re(e.last_sync,J.value)}</td>
<td class="cell-menu"><${Ce} label=${`More for ${pt(e)}`}
items=${Su(e)} /></td>
</tr>`,Yh=()=>i`
<div class="empty">
<p><strong>There is no document here yet.</strong></p>
<p>Create one above, or in a shell:</p>
<p><code>firn docs new notes</code></p>
</div>`;function Qh(){let e=Yr.value;return Qn.value&&!e?i`<${F} problem=${Qn.value}
doing="Reading the documents:" onRetry=${sa} />`:e?e.length?i`
<table class="table docs">
<caption class="offscreen">Documents</caption>
<thead><tr><th scope="col">Document</th><th scope="col" class="num">Entries</th>
<th scope="col" class="num">Size</th>
<th scope="col" class="num second" title="Values that are still to be fetched">Missing</th>
<th scope="col" class="num extra" title="Nodes that are notified of changes at once">Neighbours</th>
<th scope="col" class="extra">Last sync</th>
<th scope="col"><span class="offscreen">Actions</span></th></tr></thead>
<tbody>${e.map(t=>i`<${Xh} key=${t.id} doc=${t} />`)}</tbody>
</table>
${Qr.value&&i`<p class="muted">There are more documents. These are the
first ${fe(e.length)} by name.</p>`}`:i`<${Yh} />`:i`<p class="muted">Reading…</p>`}function Zh(){let[e,t]=M({name:"",ticket:""}),[n,o]=M(null),[a,r]=M(!1),s=e.name.trim(),l=e.ticket.trim(),c=m=>B(f=>{t({...e,[m]:f}),o(null)}),d=async m=>{if(m.preventDefault(),!s&&!l)return o({message:"Give it a name, or paste a ticket."});r(!0);try{let f=await Il({name:s,ticket:l});H(`${pt(f)} is here`),Ge("docs",f.id)}catch(f){o(N(f))}return r(!1)},u=()=>ce(l?L("POST",h.docJoin(),{body:{ticket:l,name:s}}):L("POST",h.docs(),{body:{name:s||"NAME"}}),"Curl command");return i`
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
<${He} error=${n} />
</form>`}function eg(){return S(Bl,[]),i`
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
<${Zh} />
<${Qh} />
</section>
</main>`}function tg(){return S(Wl,[]),S(ec,[]),S(qe,[]),S(()=>{Qe(null),Ul()},[]),i`
<main class="page doc-page" id="main" tabindex="-1">
<section class="card doc-card" aria-label="The document"><${Eu} /></section>
<${Bu} />
<${Fu} />
<div class="side"><${Ou} /><${Nu} /></div>
</main>`}var Iu=()=>O.value.id?i`<${tg} key=${O.value.id} />`:i`<${eg} />`;var yo=e=>e.hash?G(e):"",ju=e=>_(e.name)||(e.id?A(e.id):""),ng={blob_added:e=>`${yo(e)} added, ${P(e.size)}`,blob_state:e=>`${yo(e)} is ${e.state}`,blob_removed:e=>`${yo(e)} removed`,tag:e=>`${e.name} ${e.hash?`names ${yo(e)}`:"is gone"}`,transfer:e=>`${yo(e)} ${e.state}`+(e.size?`, ${st(e.bytes_done,e.size)} %`:"")+(e.error?`: ${e.error.detail}`:""),peer:e=>`${ju(e)}: ${e.news==="state"?e.state:e.news}`+(e.reason?`, ${e.reason}`:""),discovery:e=>`${e.source}: ${e.state}`+(e.error?`, ${e.error}`:""),doc:e=>`${ju(e)}: ${e.news.replace("_"," ")}`+(e.peer?`, ${_(Te(e.peer))||A(e.peer)}`:"")+(e.error?`: ${e.error}`:""),p2p:e=>`the engine: ${e.state}`+(e.error?`, ${e.error}`:""),access:e=>`${_(Te(e.peer))||A(e.peer)} may not read the ${e.kind} ${A(e.id)}`,task_error:e=>`${e.task}: ${e.text}`,reset:e=>`events were lost${e.reason?`: ${e.reason}`:""}`},og=e=>["reset","task_error"].includes(e.type)||e.data.state==="failed",ag=e=>new Date(e).toLocaleTimeString(),rg=({e})=>i`
<li class="event" data-type=${e.type}>
<span class="num muted">${e.at?ag(e.at):"before"}</span>
<span class=${`state ${og(e)?"bad":""}`}>${e.type}</span>
<details><summary>${_(ng[e.type]?.(e.data)??"")}</summary>
<pre>${e.id?`id ${e.id}
`:""}${JSON.stringify(e.data,null,2)}</pre>
</details>
</li>`,sg=()=>ds.value.length?i`<ol class="events" aria-label="Events, newest first">
${ds.value.map(e=>i`<${rg} key=${e.n} e=${e} />`)}</ol>`:i`<div class="empty"><p><strong>Nothing of this kind has happened yet.</strong></p>
<p>Events are shown as they come.</p></div>`,ig=()=>L("GET",h.events({types:gn.value})).replace("curl ","curl -N ");function Hu(){return S(()=>{fc()},[]),i`
<main class="page" id="main" tabindex="-1">
<section class="card" aria-labelledby="events-title">
<div class="card-head">
<h2 id="events-title">Events</h2>
<span class="spring"></span>
<label class="offscreen" for="event-type">Type</label>
<select id="event-type" class="narrow" value=${gn.value}
onChange=${B(e=>{gn.value=e})}>
<option value="">All types</option>
${ls.map(e=>i`<option key=${e} value=${e}>${e}</option>`)}
</select>
<button type="button" class="button small" aria-pressed=${String($n.value)}
onClick=${()=>dc(!$n.value)}>
${$n.value?"Go on":"Pause"}</button>
<button type="button" class="button small" onClick=${pc}>Clear</button>
<${I} text=${ig()} what="Curl command" label="curl" />
</div>
<${sg} />
</section>
</main>`}var wo=b(null),xn=b(null),It=b(null),_n=b(""),As=async({hash:e,format:t})=>(await w("GET",h.blobTicket(e,t==="hash_seq"?{sequence:"true"}:{}))).ticket;async function lg(){let e=O.value.id,t=()=>e===O.value.id;if(e){try{let n=await w("GET",h.blobStatus(e)),o=n.state==="complete"?await As(n):"";if(!t())return;wo.value=n,_n.value=o,xn.value=null}catch(n){t()&&(xn.value=N(n));return}try{let{items:n}=await w("GET",h.blobProviders(e));t()&&(It.value=n)}catch{t()&&(It.value=[])}}}var Ds=K(lg,15e3),Uu=Ds.now,Gu=Ds.changed;function qu(){return wo.value=null,xn.value=null,It.value=null,_n.value="",Ds.watch()}async function jt(e,t){try{await t()}catch(n){U(n,e)}Pe.changed(),Gu()}var Fa=e=>e.format==="hash_seq";function kn(e){let t=e.tags[0]?.split("/").at(-1)||e.names[0]||e.hash.slice(0,16);return Fa(e)?`${t}.zip`:Da(e)?t:`${t}.bin`}var Ra=e=>Fa(e)?h.collection(e.hash,{format:"zip"}):h.blob(e.hash,{download:kn(e)}),Ls=e=>jt("Making the ticket",async()=>{await ce(await As(e),"Ticket")}),Ba=e=>jt("Checking",async()=>{H(`Reading ${P(e.held_bytes)} from disk…`);let t=await w("POST",h.blobVerify(e.hash));t.ok?H(`${G(e)} is intact`):t.bad_bytes===0?H(`${P(t.missing_bytes)} of ${G(e)} are not here; the rest is intact`):U({message:`${P(t.bad_bytes)} are damaged on disk`,hint:"The damaged parts are no longer served. They are fetched again when a peer has them."},G(e))}),Wu=e=>Da(e).replace(/[\p{Cc}/]/gu,"_")||e.hash.slice(0,16),cg=e=>i`
<ul class="chosen-list">${e.slice(0,8).map(t=>i`
<li key=${t.hash}>${G(t)}</li>`)}
${e.length>8&&i`<li class="muted">and ${e.length-8} more</li>`}</ul>`;async function xo(e){let[t]=e,n=e.length===1,o=await ae({title:n?"Tag this file":`Tag ${Z(e.length,"file")}`,confirm:"Set tag",body:i`
<p>A tag is a name that keeps the file from being deleted. ${n?"A tag that exists is moved to this file.":"Each file gets the name that you enter, a slash, and its own name."}</p>
<div class="field"><label for="tag-name">Name</label>
<input id="tag-name" name="name" type="text" required maxlength="200"
autocomplete="off" autofocus /></div>`});o&&await jt("Setting the tag",async()=>{if(n)await w("PUT",h.tag(o.name),{hash:t.hash,format:t.format});else for(let a of e)await w("PUT",h.tag(`${o.name}/${Wu(a)}`),{hash:a.hash,format:a.format})})}async function Vu(e){await ae({title:"Remove this tag?",confirm:"Remove tag",body:i`<p><span class="tag">${_(e)}</span> is removed; the file stays.</p>`})&&await jt("Removing the tag",async()=>{await w("DELETE",h.tag(e))})}var ug=e=>Promise.all(e.map(t=>w("GET",h.blobStatus(t.hash)).catch(()=>t)));async function _o(e){let t=await ug(e),n=t.reduce((r,s)=>r+s.held_bytes,0),o=t.flatMap(r=>r.tags);return await ae({title:t.length===1?"Delete this file?":`Delete ${Z(t.length,"file")}?`,confirm:"Delete",danger:!0,body:i`
${cg(t)}
<p>${P(n)} are deleted on this machine. Other machines keep their copies.</p>
${o.length>0&&i`<p>Tags that go with it:
${o.slice(0,8).map(r=>i` <span class="tag">${_(r)}</span>`)}</p>`}`})?(await jt("Deleting",async()=>{for(let r of t)await w("DELETE",h.blob(r.hash,r.tags.length?{force:"true"}:{}));H(t.length===1?`${G(t[0])} is deleted`:`${Z(t.length,"file")} are deleted`)}),!0):!1}async function Ht(e,t){let n;try{n=(await w("GET",h.nodes())).items.filter(r=>!r.self)}catch(r){return U(r,"Reading the machines")}if(!n.length)return U({message:"there is no other machine yet",hint:"Copy a ticket for somebody else, or add machines with “firn cluster invite”."},"Sending");let o=await ae({title:e.length===1?`Send ${G(e[0])} to`:`Send ${Z(e.length,"file")} to`,confirm:"Send",body:i`
<fieldset class="machine-choice"><legend class="offscreen">Machines</legend>
${n.map(r=>i`
<label class="check" key=${r.id}><input type="checkbox" name=${r.id}
disabled=${!r.connected} /><span>${_(r.name)||A(r.id)}
${!r.connected&&i` <span class="muted">does not answer</span>`}</span></label>`)}
</fieldset>`}),a=n.filter(r=>o?.[r.id]);if(a.length)return jt("Sending",async()=>{for(let{id:r}of a)for(let{hash:s,format:l}of e)await w("POST",h.transfersOf(r),{hash:s,format:l,peers:[V.value?.id??""],...t&&{keep:t}});H(`${a.map(r=>_(r.name)||A(r.id)).join(", ")} ${a.length===1?"fetches":"fetch"} ${e.length===1?"it":"them"} now`)})}var Ku=e=>jt("Making the archive",async()=>{let t=new Map,n=e.map(r=>{let s=Wu(r),l=t.get(s)??0;t.set(s,l+1);let c=s.lastIndexOf(".");return{path:`files/${l===0?s:c>0?`${s.slice(0,c)} (${l+1})${s.slice(c)}`:`${s} (${l+1})`}`,hash:r.hash}}),{hash:o}=await w("POST",h.collections({keep:"cache"}),{entries:n}),a=document.createElement("a");a.href=h.collection(o,{format:"zip"}),a.download="files.zip",a.click()});var dg=[.2,.375,.5555555555555556,.6666666666666666],pg=(e,t)=>n=>{let o=4*e+n-4,a="*-04-39?2$%%$%%'$%''%'''%')(%'))%(++'(++'(+.'+-.',/3',33)-/5)-43).36)058*18<+37<+4:<,4:E,5<A-7>C/8@F/:EH/<EK0=FM1?IP2@KS3BNV4DPY5FS\\6HV_6IXb7K[e8N^i9Pam;Rdp<Tgt".charCodeAt(o)-35,r=o>8?a:1,s=t/r|0,l=t%r,c=r-l,d=o>8?s*dg[n]+(e>5)&-2:a,u=s-d;return{t:c*u+l*u+l,o:[[c,u],[l,u+1]],l:d}};var Tn=e=>new Uint8Array(e),zs=e=>{let t=new Error(`lean-qr error ${e}`);throw t.code=e,t},Fs=(e,t=e*e,n=Tn(t))=>({size:e,i:n,get:(o,a)=>o>=0&&o<e&&!!(1&n[a*e+o]),u(o,{on:a=[0,0,0],off:r=[0,0,0,0],pad:s=4,padX:l=s,padY:c=s}={}){let d=e+2*l,u=e+2*c,m=o.createImageData(d,u),f=new Uint32Array(m.data.buffer);m.data.set([...a,255]);let p=f[0];m.data.set([...r,255]);let v=f[0];for(let $=0;$<u;++$)for(let g=0;g<d;++g)f[$*d+g]=this.get(g-l,$-c)?p:v;return m},toCanvas(o,a){let r=o.getContext("2d"),s=this.u(r,a);o.width=s.width,o.height=s.height,r.putImageData(s,0,0)}}),fg=[(e,t)=>1&(e^t),(e,t)=>1&t,e=>e%3,(e,t)=>(e+t)%3,(e,t)=>1&(e/3^t>>1),(e,t)=>(e&t&1)+e*t%3,(e,t)=>(e&t)+e*t%3&1,(e,t)=>(e^t)+e*t%3&1],Ia=Tn(511);for(let e=0,t=1;e<255;t=2*t^285*(t>127))Ia[Ia[t+255]=e++]=t;var Xu=e=>Ia[e%255],Yu=e=>Ia[e+255],mg=(e,t)=>{let n=Tn(e.length+t.length-1);for(let o=0;o<e.length;++o)for(let a=0;a<t.length;++a)n[o+a]^=Xu(e[o]+t[a]);return n.map(Yu)},hg=(e,t)=>{let n=Tn(e.length+t.length-1);n.set(e,0);for(let o=0;o<e.length;++o)if(n[o]){let a=Yu(n[o]);for(let r=0;r<t.length;++r)n[o+r]^=Xu(t[r]+a)}return n.slice(e.length)},Rs=[[0],[0,0]];for(let e=1;e<30;++e)Rs.push(mg(Rs[e],[0,e]));var gg=(e,t)=>{let n=[[],[]],o=0,a=0;for(let[s,l]of t.o)for(let c=0;c<s;++c,o+=l){let d=e.slice(o,o+l);n[0].push(d),n[1].push(hg(d,Rs[t.l])),a+=l+t.l}let r=Tn(a);a=0;for(let s of n)for(let l=0,c=-1;c<a;++l){c=a;for(let d of s)l<d.length&&(r[a++]=d[l])}return r},Qu=(e,t,n)=>{let o=e<<=n;for(let a=134217728;a>>=1;)o&a&&(o^=t*(a>>n));return o|e},$g=({size:e,i:t},n)=>{let o=(s,l,c,d)=>{for(;c-- >0;s+=e)t.fill(d,s,s+l)},a=(s,l,c)=>{for(let d=0;d++<3;c-=2)o(l*e+s-(c>>1)*(e+1),c,c,2|d)},r=2*((e-13)/(1+(n/7|0))/2+.75|0);if(n>1)for(let s=e-7;s>8;s-=r){for(let l=s;l>8;l-=r)a(s,l,5);s<e-7&&a(s,6,5)}if(n>6)for(let s=Qu(n,7973,12),l=1;l<7;++l)for(let c=12;c-- >9;s>>=1)t[l*e-c]=2|1&s;o(7,2,9,2),o(e-8,8,9,2);for(let s=0;s<e;++s)t[6*e+s]=3^1&s;a(3,3,7),a(e-4,3,7);for(let s=0;s<e;++s)for(let l=s;l<e;++l)t[l*e+s]=t[s*e+l];t[(e-8)*e+8]=3},vg=({size:e,i:t})=>{let n=[];for(let o=e-2,a=e,r=-1;o>=0;o-=2){for(o===5&&(o=4);a+=r,a!==-1&&a!==e;){let s=a*e+o;t[s+1]||n.push(s+1),t[s]||n.push(s)}r*=-1}return n},bg=({i:e},t,n)=>t.forEach((o,a)=>e[o]=n[a>>3]>>(7&~a)&1),yg=({size:e,i:t},n,o,a)=>{for(let s=0;s<e;++s)for(let l=0;l<e;++l){let c=s*e+l;t[c]^=!(n(l,s)||2&t[c])}let r=21522^Qu((1^a)<<3|o,1335,10);for(let s=0;s++<8;r>>=1)t[(s-(s<7))*e+8]=1&r,t[9*e-s]=1&r;for(let s=8;--s,r;r>>=1)t[8*e+s-(s<7)]=1&r,t[(e-s)*e+8]=1&r},wg=({size:e,i:t},n=0,o=0)=>{for(let a=0;a<e;++a){for(let r=0;r<2;++r)for(let s,l=0,c=0,d=2;l<e;++l){let u=1&t[r?a*e+l:l*e+a];o+=u,c=(c>>1|2098176)&(3047517^u-1),2049&c&&(n+=40),u^d&&(s=0),d=u,n+=++s===5?3:s>5}if(a)for(let r=e+a,s=5*t[a-1]^t[a];r<e*e;r+=e){let l=5*t[r-1]^t[r];n+=3*!(1&(s|l)|4&(s^l)),s=l}}return n+10*(10*Math.abs(o/(e*e)-1)|0)},Ju=[],Zu=(e=zs(1),{minCorrectionLevel:t=0,minVersion:n=1}={})=>{typeof e!="string"&&zs(5),e=new TextEncoder().encode(e);let o=Tn(2957);o.set([113,164,e.length>>8]);for(let a=n;a<41;++a){let r=Ju[a];r||(Ju[a]=r=Fs(4*a+17),$g(r,a),r.p=vg(r));let s=pg(a,r.p.length>>3)(t);if(s.t>=3+(a>9)+e.length){let l=a>9?3:2;for(o[l++]=e.length,o.set(e,l),l+=e.length-1;l<2954;o.set([236,17],l+=2));let c=Fs(r.size,r.i);return bg(c,r.p,gg(o,s)),fg.map((d,u)=>{let m=Fs(c.size,c.i);return yg(m,d,u,t),m.s=wg(m),m}).sort((d,u)=>d.s-u.s)[0]}}zs(4)};function Sn({label:e,closeHref:t,children:n}){let o=xe(null);return S(()=>{let a=document.activeElement;o.current?.focus();let r=s=>{s.key==="Escape"&&!document.querySelector("dialog[open], .menu-list")&&(location.hash=t)};return addEventListener("keydown",r),()=>{removeEventListener("keydown",r),a instanceof HTMLElement&&a.isConnected&&a.focus()}},[]),i`
<aside class="drawer" ref=${o} tabindex="-1" aria-label=${e}>
<a class="button bare drawer-close" href=${t} aria-label="Close">
<${se} name="close" /></a>
${n}
</aside>`}var Bs=4;function xg({text:e}){let t=Zu(e),n="";for(let a=0;a<t.size;a++)for(let r=0;r<t.size;r++)t.get(r,a)&&(n+=`M${r} ${a}h1v1h-1z`);let o=t.size+2*Bs;return i`
<svg class="qr" viewBox=${`${-Bs} ${-Bs} ${o} ${o}`} role="img"
aria-label="The ticket as a QR code"><path d=${n} /></svg>`}var _g=()=>_n.value&&i`
<section aria-labelledby="ticket-title">
<h3 id="ticket-title">Ticket</h3>
<p class="muted">Whoever has it can fetch the file from here: <code>firn get TICKET</code>,
or paste it on the page of another machine.</p>
<${je} text=${_n.value} what="Ticket" />
<details><summary>As a QR code</summary><${xg} text=${_n.value} /></details>
</section>`,kg=()=>i`
<section aria-labelledby="holders-title">
<h3 id="holders-title">Also on</h3>
${It.value?It.value.length?i`<ul class="holder-list">${It.value.map(e=>i`
<li key=${e.peer}><a href=${R("machines",e.peer)}>
${_(Te(e.peer))||A(e.peer)}</a>
${e.state==="partial"&&i` <span class="muted">${P(e.held_bytes)} of it</span>`}
</li>`)}</ul>`:i`<p class="muted">No other machine has it.</p>`:i`<p class="muted">Asking…</p>`}
</section>`,Tg=({file:e})=>i`
<section aria-labelledby="tags-title">
<h3 id="tags-title">Tags</h3>
<span class="tags">
${e.tags.map(t=>i`
<span class="tag" key=${t}><span class="tag-text" title=${_(t)}>${_(t)}</span>
<button type="button" class="tag-remove" aria-label=${`Remove tag ${_(t)}`}
title="Remove this tag" onClick=${()=>Vu(t)}><${se} name="close" /></button>
</span>`)}
<button type="button" class="button small" onClick=${()=>xo([e])}>Add a tag…</button>
</span>
</section>`;function Sg({file:e}){let t=e.state==="complete",n=async()=>{await _o([e])&&Ge("files")};return i`
<h2 class="file-name">${G(e)}</h2>
<div class="action-row">
${t&&i`<a class="button small" download=${kn(e)}
href=${Ra(e)}>Download</a>`}
<button type="button" class="button small" onClick=${()=>Ht([e])}>Send to…</button>
<button type="button" class="button small" onClick=${()=>Ba(e)}>Verify</button>
<button type="button" class="button small" onClick=${n}>Delete…</button>
<${I} text=${L("GET",h.blob(e.hash),{output:kn(e)})}
what="Curl command" label="curl" />
</div>
<dl class="facts tight">
<${k} name="Hash"><${je} text=${e.hash} what="Hash" /></${k}>
<${k} name="Size"><span title=${W(e.size)}>${P(e.size)}</span>
${!t&&i` <span class="muted">${P(e.held_bytes)} are here</span>`}</${k}>
<${k} name="Added">${re(e.added,J.value)}</${k}>
${e.names.length>1&&i`
<${k} name="Names">${e.names.map(o=>i`<div>${_(o)}</div>`)}</${k}>`}
</dl>
<${Tg} file=${e} />
<${kg} />
<${_g} />`}function ed(){S(qu,[O.value.id]);let e=wo.value?.hash===O.value.id?wo.value:null;return i`
<${Sn} label="The chosen file" closeHref=${R("files")}>
${xn.value?i`<${F} problem=${xn.value}
doing="Reading the file:" onRetry=${Uu} />`:e?i`<${Sg} file=${e} />`:i`<p class="muted">Reading…</p>`}
</${Sn}>`}var Is=()=>i`
<nav class="segments" aria-label="Files or images">
${[["files","Files"],["images","Images"]].map(([e,t])=>i`
<a class="button small" key=${e} href=${R(e)}
aria-current=${e===O.value.page.name?"true":void 0}>${t}</a>`)}
</nav>`,Cg=e=>[...e.state==="complete"?[{label:"Share: copy a ticket",run:()=>Ls(e)}]:[],{label:"Send to…",run:()=>Ht([e])},...e.state!=="complete"?[]:[{label:"Download",run:()=>{let t=document.createElement("a");t.href=Ra(e),t.download=kn(e),t.click()}}],{label:"Tag…",run:()=>xo([e])},{label:"Verify",run:()=>Ba(e)},{label:"Delete…",danger:!0,run:()=>_o([e])}];function Pg({blob:e}){let t=Fr.value.get(e.hash),n=Lt.value?.length??0;if(!t||n<2)return null;let o=new Set((Lt.value??[]).map(s=>s.id)),a=e.state==="complete"?1:0,r=a+t.filter(s=>o.has(s)).length;return i`<span class=${r===1&&a?"muted":""}>on ${r} of ${n}</span>`}function Mg({blob:e}){if(e.state==="complete")return Fa(e)?i`<span class="muted">folder</span>`:i`<span title=${W(e.size)}>${P(e.size)}</span>`;let t=Ic(e),n=st(t,e.size);return i`
<span class="partial" title=${`${W(t)} are here`}>
<span>${n==null?"a part":`${n} % here`}</span>
<${dt} percent=${n??0} label=${`Here of ${G(e)}`} /></span>`}function Eg({blob:e}){let t=nn.value.has(e.hash),n=G({...e,name:jc(e)}),o=()=>ta([e],!t);return i`
<tr class=${`blob ${O.value.id===e.hash?"selected":""}`} data-hash=${e.hash}>
<td class="cell-tick"><input type="checkbox" aria-label=${`Choose ${n}`}
checked=${t} onChange=${o} /></td>
<th scope="row"><a class="file-link" href=${R("files",e.hash)} title=${n}>${n}</a>
<code class="hash" title=${e.hash}>${A(e.hash)}</code></th>
<td class="num">${i`<${Mg} blob=${e} />`}</td>
<td class="second"><${Pg} blob=${e} /></td>
<td class="num extra">${re(e.added,J.value)}</td>
<td class="cell-actions">
${e.state==="complete"&&i`
<button type="button" class="button small" title="Copy a ticket for this file"
onClick=${()=>Ls(e)}>Share</button>`}
<${Ce} label=${`More for ${n}`} items=${Cg(e)} /></td>
</tr>`}var td=0,Og=B(e=>{clearTimeout(td),td=setTimeout(()=>on({q:e.trim()}),300)}),Ng=()=>i`
<div class="filters" role="search" aria-label="Files shown">
<label class="offscreen" for="filter-text">Part of a name, tag or hash</label>
<input id="filter-text" type="search" placeholder="Part of a name"
autocomplete="off" value=${$t.value.q} onInput=${Og} />
<label class="offscreen" for="filter-state">State</label>
<select id="filter-state" value=${$t.value.state}
onChange=${B(e=>on({state:e}))}>
<option value="">All files</option>
<option value="complete">Whole ones</option>
<option value="partial">Parts</option>
</select>
</div>`;function Ag(){let e=[...nn.value.values()];if(!e.length)return null;let t=()=>ta(e,!1),n=async()=>{await _o(e)&&t()};return i`
<div class="bulk" role="toolbar" aria-label="With the chosen files">
<strong>${Z(e.length,"file")}</strong>
<button type="button" class="button small" onClick=${()=>Ht(e)}>Send to…</button>
<button type="button" class="button small" onClick=${()=>xo(e)}>Tag…</button>
<button type="button" class="button small" onClick=${()=>Ku(e)}>
Download as an archive</button>
<button type="button" class="button small" onClick=${n}>Delete…</button>
<span class="spring"></span>
<button type="button" class="button small" onClick=${t}>Choose none</button>
</div>`}function Dg(){return xl.value?i`
<div class="empty">
<p><strong>No file is like that.</strong></p>
<button type="button" class="button small"
onClick=${()=>on({state:"",q:""})}>Show all</button>
</div>`:i`
<div class="empty">
<p><strong>There is no file here yet.</strong></p>
<p>Drop files or folders anywhere on this page, press “Add files”, or type in a
shell:</p>
<p><code>firn add FILE</code></p>
</div>`}function Lg(){let e=Pe.items.value;if(Pe.problem.value&&!e)return i`<${F} problem=${Pe.problem.value}
doing="Reading the files:" onRetry=${Pe.load} />`;if(!e)return i`<p class="muted">Reading…</p>`;if(!e.length)return i`<${Dg} />`;let t=e.every(o=>nn.value.has(o.hash)),n={sorting:tn.value,onSort:_l};return i`
<table class="table files">
<caption class="offscreen">Files</caption>
<thead><tr>
<th scope="col" class="cell-tick"><input type="checkbox" aria-label="Choose all of this page"
checked=${t} onChange=${()=>ta(e,!t)} /></th>
<${ve} name="name" label="Name" ...${n} />
<${ve} name="size" label="Size" className="num cell-size" ...${n} />
<th scope="col" class="second cell-machines">Machines</th>
<${ve} name="added" label="Added" className="num extra cell-when" ...${n} />
<th scope="col" class="cell-actions"><span class="offscreen">Actions</span></th></tr></thead>
<tbody>${e.map(o=>i`<${Eg} key=${o.hash} blob=${o} />`)}</tbody>
</table>
<${Ma} list=${Pe} label="Pages of files" />`}var zg=()=>{let e=ut.value,t=e?e.by.kept.blobs+e.by.cache.blobs+e.by.partial.blobs:0;return e&&i`
<p class="muted totals-line">${Z(t,"file")}, ${P(e.used)}${" · "}
${P(e.free)} free${e.by.cache.bytes>0&&` · ${P(e.by.cache.bytes)} are by-products, deleted when room is needed`}</p>`};function nd(){return S(Tl,[]),S(ma,[]),S(qe,[]),S(bn,[]),i`
<main class="page files-page" id="main" tabindex="-1">
<section class="card" aria-labelledby="files-title">
<div class="card-head">
<h2 class="offscreen" id="files-title">Files</h2>
<${Is} />
<${Ng} />
<span class="spring"></span>
<${I} text=${L("GET",h.blobs())} what="Curl command" label="curl" />
<${Na} />
</div>
<${Aa} />
<${Ag} />
<${Lg} />
<${zg} />
</section>
${O.value.id&&i`<${ed} key=${O.value.id} />`}
</main>`}var Fg=1e3,js=b(null),ad=b(!1),ja=b(null),Ha=b(""),ko=b(new Map),Cn=e=>`${e.name}/${e.version}`;async function Rg(){try{let e=await w("GET",h.images({limit:Fg,q:Ha.value}));js.value=e.items,ad.value=e.next!=null,ja.value=null}catch(e){ja.value=N(e)}}var Ua=K(Rg,5e3);async function rd(e){let t=await Promise.all(e.map(o=>w("GET",h.placement(o.name,o.version)).then(a=>[Cn(o),a],()=>null))),n=new Map(ko.value);for(let o of t)o&&n.set(...o);ko.value=n}async function Hs(e,t){try{await t()}catch(n){U(n,e)}Ua.now()}async function Bg(e){let t=ko.value.get(Cn(e)),n=await ae({title:`Copies of ${e.name} ${e.version}`,confirm:"Save",body:i`
<p>Machines choose among themselves who keeps a copy, and replace one that is gone for ten
minutes.</p>
<div class="field"><label for="copies">How many, or “all”</label>
<input id="copies" name="copies" type="text" inputmode="numeric" autocomplete="off"
placeholder="as many as there are" value=${t?.replicas??""} autofocus /></div>
<div class="field"><label for="copies-site">Only on machines with the label</label>
<input id="copies-site" name="where" type="text" autocomplete="off"
placeholder="any, or site=berlin"
value=${Object.entries(t?.where??{}).map(r=>r.join("=")).join(", ")} /></div>`});if(!n)return;let o=h.placement(e.name,e.version),a=n.copies.trim();await Hs("Changing the copies",async()=>{if(!a)return w("DELETE",o);let r=Object.fromEntries(n.where.split(",").filter(s=>s.includes("=")).map(s=>[s.slice(0,s.indexOf("=")).trim(),s.slice(s.indexOf("=")+1).trim()]));return w("PUT",o,{replicas:a==="all"?"all":Number(a),where:Object.keys(r).length?r:null})}),await rd([e])}async function Ig(e){let t=await ae({title:`${e.name} ${e.version} becomes`,confirm:"Save",body:i`
<p>A channel is a name that moves from version to version.</p>
<div class="field"><label for="channel">Channel</label>
<input id="channel" name="channel" type="text" required autocomplete="off"
placeholder="stable" autofocus /></div>`});t&&await Hs("Changing the channel",()=>w("PUT",h.image(e.name,t.channel.trim()),{version:e.version}))}async function jg(e){let t=await w("GET",h.image(e.name,e.version)).then(o=>(o.readers??[]).filter(a=>a.hash===e.hash),()=>[]);await ae({title:`Delete ${e.name} ${e.version}?`,confirm:"Delete",danger:!0,body:i`<p>It disappears from the list of all machines. They delete the file when they need
room.</p>
${t.length>0&&i`<p><strong>This version may be in use.</strong> A VM or another
program read it in the last day on ${t.map(o=>_(o.name??"")||A(o.node)).join(", ")}. Its disk
stays readable until a day after the latest read.</p>`}`})&&await Hs("Deleting",async()=>{await w("DELETE",h.image(e.name,e.version,{hash:e.conflict?e.hash:null})),H(`${e.name} ${e.version} is deleted`)})}var Hg=e=>[{label:"Copies…",run:()=>Bg(e)},{label:"Prefetch on…",run:()=>Ht([{...e,format:"raw",names:[Cn(e)]}],"cache")},{label:"Channel…",run:()=>Ig(e)},{label:"Copy the address of the disk",run:()=>ce(new URL(h.imageDisk(e.name,e.version,e.hash),location.href).href,"Address")},{label:"Delete…",danger:!0,run:()=>jg(e)}],Ug={kept:["●","has a copy"],wanted:["◐","will have one"],surplus:["○","has one more than needed"],none:["","has none"]};function Gg({versions:e}){S(()=>{rd(e)},[js.value]);let t=new Map;for(let o of e)for(let a of ko.value.get(Cn(o))?.items??[])t.set(a.node,_(a.name)||A(a.node));let n=[...t].sort((o,a)=>o[1]<a[1]?-1:1);return i`
<div class="matrix-box" tabindex="0" role="region" aria-label="Copies on each machine">
<table class="table matrix">
<thead><tr><th scope="col">Version</th><th scope="col" class="num">Size</th>
<th scope="col" class="num">Copies</th>
${n.map(([o,a])=>i`<th scope="col" key=${o} class="matrix-name">
<a href=${R("machines",o)}>${a}</a></th>`)}
<th scope="col"><span class="offscreen">Actions</span></th></tr></thead>
<tbody>${e.map(o=>{let a=ko.value.get(Cn(o)),r=(a?.items??[]).filter(s=>s.state==="kept").length;return i`
<tr key=${o.hash+o.version}>
<th scope="row"><a href=${R("files",o.hash)}>${o.version}</a>
${o.channels.map(s=>i` <span class="state busy">${s}</span>`)}
${o.conflict&&i` <span class="state bad" title="Two machines added this version with different content">conflict</span>`}
<span class="sub muted">${re(o.added,J.value)}</span></th>
<td class="num" title=${W(o.size)}>${P(o.size)}</td>
<td class="num">${r}${a?.replicas!=null&&` of ${a.replicas}`}</td>
${n.map(([s,l])=>{let c=a?.items.find(m=>m.node===s),[d,u]=Ug[c?.state??"none"];return i`<td key=${s} class="matrix-cell" title=${`${l} ${u}${c?.full?"; it is full":""}`}><span aria-hidden="true">${d}</span>
<span class="offscreen">${u}</span></td>`})}
<td class="cell-menu"><${Ce} label=${`More for ${Cn(o)}`} items=${Hg(o)} /></td>
</tr>`})}</tbody>
</table>
</div>`}function qg({name:e,versions:t,isFirst:n}){let[o,a]=M(n),r=t[t.length-1];return i`
<li class="image">
<button type="button" class="fold-button" aria-expanded=${String(o)}
onClick=${()=>a(!o)}>
<${se} name=${o?"down":"right"} /><strong class="cut">${e}</strong>
<span class="muted">${Z(t.length,"version")}, ${r.version} is the last${r.os&&` · ${r.os}`}${r.arch&&` ${r.arch}`} · ${r.format}</span></button>
${r.description&&i`<p class="muted">${_(r.description)}</p>`}
${o&&i`<${Gg} versions=${[...t].reverse()} />`}
</li>`}var od=0,Wg=B(e=>{clearTimeout(od),Ha.value=e.trim(),od=setTimeout(Ua.now,300)});function Vg(){let e=js.value;if(ja.value&&!e)return i`<${F} problem=${ja.value} doing="Reading the images:"
onRetry=${Ua.now} />`;if(!e)return i`<p class="muted">Reading…</p>`;if(!e.length)return i`
<div class="empty">
<p><strong>${Ha.value?"No image is like that.":"There is no image yet."}</strong></p>
<p>An image is a file with versions that many machines need, such as the disk of a virtual
machine. They start from it before it has arrived.</p>
<p><code>firn images add debian:12 disk.qcow2</code></p>
</div>`;let t=new Map;for(let n of e)t.set(n.name,[...t.get(n.name)??[],n]);return i`
<ul class="images">${[...t].map(([n,o],a)=>i`
<${qg} key=${n} name=${n} versions=${o} isFirst=${a===0} />`)}</ul>
${ad.value&&i`<p class="muted">There are more. Search by a part of the name.</p>`}`}function sd(){return S(Ua.watch,[]),i`
<main class="page" id="main" tabindex="-1">
<section class="card" aria-labelledby="images-title">
<div class="card-head">
<h2 class="offscreen" id="images-title">Images</h2>
<${Is} />
<div class="filters"><label class="offscreen" for="image-text">Part of a name</label>
<input id="image-text" type="search" placeholder="Part of a name" autocomplete="off"
value=${Ha.value} onInput=${Wg} /></div>
<span class="spring"></span>
<${I} text=${L("GET",h.images())} what="Curl command" label="curl" />
</div>
<${Vg} />
</section>
</main>`}var Kg=/^(\d+(?:[.,]\d+)?)\s*([kKmMgG]?)(i?)(B|bit)(?:\/s|ps)?$/,Jg={"":1,k:1e3,m:1e6,g:1e9},Xg={"":1,k:2**10,m:2**20,g:2**30},Yg=2**34,wt="A speed is written like 10 MB/s or 80 Mbit/s; leave the field empty for no limit.";function nt(e){let t=e.trim();if(/^(none|0)?$/i.test(t))return 0;let n=Kg.exec(t);if(!n)return null;let[,o,a,r,s]=n,l=(r?Xg:Jg)[a.toLowerCase()],c=Math.round(Number(o.replace(",","."))*l/(s==="bit"?8:1));return c>0&&c<=Yg?c:null}var Qg={bytes:[[1e9,"GB"],[2**30,"GiB"],[1e6,"MB"],[2**20,"MiB"],[1e3,"kB"],[2**10,"KiB"],[1,"B"]],bits:[[125e6,"Gbit"],[125e3,"Mbit"],[125,"kbit"],[1/8,"bit"]]};function qt(e,t){if(!e)return"";let[n,o]=Qg[t?"bits":"bytes"].find(([a])=>e>=a&&Number.isInteger(e/a*1e3))??[1,"B"];return`${e/n} ${o}/s`}var Ut=(e,t)=>e?`at most ${qt(e,t)}`:"as fast as it can",Gt=["mon","tue","wed","thu","fri","sat","sun"],To={mon:"Mon",tue:"Tue",wed:"Wed",thu:"Thu",fri:"Fri",sat:"Sat",sun:"Sun"};function Zg(e){let t=Gt.filter(a=>!e||e.includes(a));if(t.length===7)return"Every day";if(t.join()==="sat,sun")return"Sat and Sun";let n=[];for(let a of t){let r=n.at(-1);r&&Gt.indexOf(r[r.length-1])===Gt.indexOf(a)-1?r.push(a):n.push([a])}let o=n.flatMap(a=>a.length>2?[`${To[a[0]]} to ${To[a[a.length-1]]}`]:a.map(r=>To[r]));return o.length<2?o.join(""):`${o.slice(0,-1).join(", ")} and ${o.at(-1)}`}function e$({from:e,to:t}){return e===t||e==="00:00"&&t==="24:00"?e==="00:00"?"all day":`from ${e} for a day`:t==="00:00"||t==="24:00"?`${e} to midnight`:`${e} to ${t}${t<e?" of the next day":""}`}var Pn=e=>`${Zg(e.days)}, ${e$(e)}`;function Ga(e,t){let n=e.upload_bytes_per_s??0,o=e.download_bytes_per_s??0;return n===o?`sends and receives ${n?`${Ut(n,t)} each`:Ut(0)}`:`sends ${Ut(n,t)}, receives ${Ut(o,t)}`}var Wt=b(null),So=b(null);async function t$(){try{Wt.value=await w("GET",h.limits()),So.value=null}catch(e){So.value=N(e)}}var id=K(t$,5e3),Gs=id.now,qa=id.watch;async function qs(e){Wt.value=await w("PATCH",h.limits(),e)}var xt=b(null),Co=b(null),Us="";async function Wa(){try{let e=await Qt("GET",h.schedules());Us=e.version,xt.value=e.json.items,Co.value=null}catch(e){Co.value=N(e)}}async function ld(e){try{let t=await Qt("PUT",h.schedules(),{items:e},Us);Us=t.version,xt.value=t.json.items}catch(t){throw N(t).code==="precondition_failed"&&await Wa(),t}Gs()}var Mn="upload_bytes_per_s",En="download_bytes_per_s",Va=e=>({name:`Priority ${e}`,id:`per_priority.${e}.`,rates:t=>t.per_priority[e],put(t,n){let o=t.per_priority??={};o[e]={...o[e],...n}}}),dd=[{name:"The whole node",id:"",rates:e=>e,put:(e,t)=>{Object.assign(e,t)}},{name:"Each peer",id:"per_peer.",rates:e=>e.per_peer,put:(e,t)=>{e.per_peer={...e.per_peer,...t}}},Va("critical"),Va("high"),Va("normal"),Va("low")];function n$(e,t,n){let o={};for(let a of dd)for(let r of[Mn,En]){let s=t[a.id+r];if(s==null)continue;let l=nt(s);if(l==null)return{patch:{},wrong:a.id+r};l!==a.rates(e)[r]&&a.put(o,{[r]:l})}return n!=null&&n!==e.exempt_local&&(o.exempt_local=n),{patch:o,wrong:""}}function o$(){let e=Wt.value;if(!e)return null;let t=X.value==="bits",n=e.now[Mn]!==e[Mn]||e.now[En]!==e[En];return i`
<p class="note limits-now" role="status">
<strong>Now</strong> this node sends <b>${Ut(e.now[Mn],t)}</b> and
receives <b>${Ut(e.now[En],t)}</b>${n?", as the schedule says.":"."}</p>`}var a$={[Mn]:null,[En]:null,per_peer:null,per_priority:null,exempt_local:null};async function r$(){if(!await ae({title:"Back to the settings?",confirm:"Go back",body:i`<p>All limits follow the settings of this node and of the cluster
again. The schedule stays.</p>`}))return!1;try{return await qs(a$),H("The limits are those of the settings"),!0}catch(t){return U(t,"Changing the limits"),!1}}function s$({l:e,row:t,texts:n,wrong:o,onText:a,inBits:r}){let s=(l,c)=>{let d=t.id+l,u=m=>a(d,m);return i`
<td><${bt} id=${`limit-${d}`} isBare=${!0}
label=${`${t.name}, ${c}`} isWrong=${o===d}
value=${n[d]??qt(t.rates(e)[l],r)}
onInput=${u} /></td>`};return i`
<tr><th scope="row">${t.name}</th>
${s(Mn,"sending")}${s(En,"receiving")}</tr>`}function i$(){let[e,t]=M({}),[n,o]=M(null),[a,r]=M(null),[s,l]=M(""),[c,d]=M(!1),u=Wt.value;if(!u)return So.value?i`<${F} problem=${So.value}
doing="Reading the limits:" onRetry=${Gs} />`:i`<p class="muted">Reading…</p>`;let{patch:m,wrong:f}=n$(u,e,n),p=()=>{t({}),o(null),r(null),l("")},v=(j,ee)=>{t({...e,[j]:ee}),r(null),l("")},$=f!==""||Object.keys(m).length>0,g=()=>{l(f),r({message:wt})},y=async j=>{if(j.preventDefault(),f)return g();if(!$)return p();d(!0);try{await qs(m),p(),H("The limits hold from now on")}catch(ee){r(N(ee))}return d(!1)},x=()=>f?g():ce($?L("PATCH",h.limits(),{body:m}):L("GET",h.limits()),"Curl command"),E=async()=>{await r$()&&p()},T=({currentTarget:j})=>o(j.checked);return i`
<form class="limits-form" onSubmit=${y} novalidate>
<table class="table limits-table">
<caption class="offscreen">Speed limits</caption>
<thead><tr><th scope="col"><span class="offscreen">Of what</span></th>
<th scope="col">Sending</th><th scope="col">Receiving</th></tr></thead>
<tbody>${dd.map(j=>i`
<${s$} key=${j.name} l=${u} row=${j} texts=${e} wrong=${s}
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
<${He} error=${a} />
</form>
<p class="muted small-print">The lowest limit that applies holds. Transfers that
share a limit are served by priority; those of equal priority take turns. Blobs
that this node sends have priority normal. All other messages between nodes have
no limit.</p>`}async function Ws(e,t){try{return await ld(e),H(t),!0}catch(n){return U(N(n).code==="precondition_failed"?{message:"somebody else changed it meanwhile; it was read again"}:n,"Changing the schedule"),!1}}async function l$(e){await ae({title:"Remove this entry?",confirm:"Remove",danger:!0,body:i`<p>${Pn(e)}: ${Ga(e,X.value==="bits")}.</p>`})&&await Ws((xt.value??[]).filter(n=>n!==e),"The entry is removed")}function c$(e){let t=[...xt.value??[]];return[t[e-1],t[e]]=[t[e],t[e-1]],Ws(t,"The order is changed")}var u$=({entry:e,at:t})=>i`
<li class="schedule-entry">
<span><strong>${Pn(e)}</strong>${" "}
<span class="muted">${Ga(e,X.value==="bits")}</span></span>
<span class="row-actions">
${t>0&&i`<button type="button" class="button small"
aria-label=${`Earlier: ${Pn(e)}`} onClick=${()=>c$(t)}>Earlier</button>`}
<button type="button" class="button small"
aria-label=${`Remove: ${Pn(e)}`} onClick=${()=>l$(e)}>Remove</button>
</span>
</li>`;function d$(){let e=xt.value;return Co.value&&!e?i`<${F} problem=${Co.value}
doing="Reading the schedule:" onRetry=${Wa} />`:e?e.length?i`
<ol class="schedule">${e.map((t,n)=>i`
<${u$} key=${JSON.stringify(t)} entry=${t} at=${n} />`)}</ol>`:i`<p class="muted">No entry: the limits of the whole node hold at
all times.</p>`:i`<p class="muted">Reading…</p>`}var p$=Gt.slice(0,5);function f$(e){let t=nt(e.up),n=nt(e.down);return e.days.length?!e.from||!e.to?{error:"Enter both times."}:t==null||n==null?{error:wt}:{entry:{days:Gt.filter(o=>e.days.includes(o)),from:e.from,to:e.to,upload_bytes_per_s:t,download_bytes_per_s:n}}:{error:"Choose a day."}}var cd=({id:e,label:t,value:n,onInput:o})=>i`
<div class="field time-field"><label for=${e}>${t}</label>
<input id=${e} type="time" value=${n}
onInput=${B(o)} /></div>`,ud={days:p$,from:"08:00",to:"18:00",up:"",down:""};function m$(){let[e,t]=M(ud),[n,o]=M(""),a=u=>{t({...e,...u}),o("")},r=u=>m=>a({[u]:m}),s=u=>a({days:e.days.includes(u)?e.days.filter(m=>m!==u):[...e.days,u]}),{entry:l,error:c}=f$(e);return i`
<form class="schedule-form" onSubmit=${async u=>{if(u.preventDefault(),c!=null)return o(c);await Ws([...xt.value??[],l],"The entry is added")&&t(ud)}} novalidate aria-label="New entry">
<fieldset class="day-choice"><legend>Begins on</legend>
${Gt.map(u=>i`
<label key=${u} class="day"><input type="checkbox" name=${u}
checked=${e.days.includes(u)} onChange=${()=>s(u)} />
<span>${To[u]}</span></label>`)}</fieldset>
<div class="schedule-fields">
<${cd} id="entry-from" label="From" value=${e.from}
onInput=${r("from")} />
<${cd} id="entry-to" label="To" value=${e.to}
onInput=${r("to")} />
<${bt} id="entry-up" label="Sending" value=${e.up}
isWrong=${n!==""&&nt(e.up)==null}
onInput=${r("up")} />
<${bt} id="entry-down" label="Receiving" value=${e.down}
isWrong=${n!==""&&nt(e.down)==null}
onInput=${r("down")} />
</div>
${l&&i`<p class="facts-line" aria-live="polite">${Pn(l)}:
${" "}${Ga(l,X.value==="bits")}.</p>`}
<div class="form-actions">
<button type="submit" class="button primary" disabled=${!xt.value}>Add</button>
</div>
<${He} error=${n?{message:n}:null} />
</form>`}var h$=()=>i`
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
<${d$} />
<h3>Add an entry</h3>
<${m$} />
</section>`;function pd(){return S(qa,[]),S(()=>{Wa()},[]),i`
<main class="page limits-page" id="main" tabindex="-1">
<section class="card" aria-labelledby="limits-title">
<div class="card-head"><h2 id="limits-title">Limits</h2></div>
<${o$} />
<${i$} />
</section>
<${h$} />
</main>`}var g$=500,fd=b(null),Ka=b(null),Ks=b("info");async function $$(){try{fd.value=(await w("GET",h.logs({level:Ks.value,limit:g$}))).items,Ka.value=null}catch(e){Ka.value=N(e)}}var Vs=K($$,2e3),v$={warn:"warn",error:"bad"},b$=({line:e})=>i`
<li class="event"><span class="num muted" title=${e.time}>${new Date(e.time).toLocaleTimeString()}</span>
<span class=${`state ${v$[e.level]??""}`}>${e.subject}</span>
<span class="wrap">${lt(e.text)}</span></li>`;function md(){S(Vs.watch,[]),S(qe,[]);let e=fd.value;return i`
<main class="page" id="main" tabindex="-1">
<section class="card" aria-labelledby="log-title">
<div class="card-head">
<h2 id="log-title">Log</h2>
<span class="spring"></span>
<label class="offscreen" for="log-level">Lines shown</label>
<select id="log-level" class="narrow" value=${Ks.value}
onChange=${B(t=>{Ks.value=t,Vs.now()})}>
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
${Ka.value&&i`<${F} problem=${Ka.value}
doing="Reading the log:" onRetry=${Vs.now} />`}
${e&&(e.length?i`
<ol class="events" aria-label="Lines, newest first">${[...e].reverse().map(t=>i`
<${b$} key=${t.seq} line=${t} />`)}</ol>`:i`<p class="muted">There is no line of this kind.</p>`)}
</section>
</main>`}var y$=()=>i`
<${yt} name="user" label="Name" type="text" autocomplete="username" value="admin" />
<${yt} name="password" label="Password" autocomplete="current-password" isFirst />`,w$=()=>i`
<p class="muted">Nobody has a password for this node yet. The log of the node has a
code; with it you set the password of <strong>admin</strong>. On the machine of the
node <code>sudo firn passwd</code> does the same.</p>
<${yt} name="code" label="Code from the log" type="text" autocomplete="off" isFirst />
<${yt} name="password" label="New password" autocomplete="new-password" />
<${yt} name="again" label="The same again" autocomplete="new-password" />`;function x$(){let[e,t]=M(0);return S(()=>{if(!e)return;let n=setTimeout(()=>t(e-1),1e3);return()=>clearTimeout(n)},[e]),[e,t]}var _$=e=>Object.fromEntries([...new FormData(e)].map(([t,n])=>[t,String(n)]));function hd(){let[e,t]=M(null),[n,o]=M(!1),[a,r]=x$(),s=Ke.value?.login;return i`
<main id="main" class="login">
<form class="card" onSubmit=${async c=>{c.preventDefault();let{again:d,...u}=_$(c.currentTarget);if(d!==void 0&&d!==u.password){t({message:"The two passwords differ."});return}o(!0),t(null);try{await pa({password:"",...u})}catch(m){let f=N(m);r(f.code==="too_many_failures"?f.waitS:0),t(f.code==="login_failed"?{message:s==="code"?"The code is wrong.":"The name or the password is wrong."}:f.code==="too_many_failures"?{message:"Too many wrong attempts."}:f),o(!1)}}}>
<h1 class="brand"><${Pa} />Firn</h1>
${s==="password"&&i`<${y$} />`}
${s==="code"&&i`<${w$} />`}
${!s&&i`<p>Nobody has a password for this node. Set one on its machine:
<code>sudo firn passwd</code>. Then load this page again.</p>`}
<${He} error=${e} />
${s&&i`
<button type="submit" class="button primary" disabled=${n||a>0}>
${a>0?`Wait ${a} s`:s==="code"?"Set the password":"Log in"}
</button>`}
</form>
</main>`}var k$={static:"the list in the settings",mdns:"DNS-SD by Avahi",lan:"iroh’s multicast",dns:"_iroh TXT records",exchange:"addresses from other peers"},T$={off:"Off",starting:"Starting",running:"Running",failed:"Failed"},S$={static:"no nodes are named in discovery.static"},C$={running:"good",failed:"bad",starting:"busy"},P$=({s:e})=>i`
<li>
<a href=${R("machines",e.id)}>${_(e.name)||A(e.id)}</a>
<span>${e.addresses.join(", ")}</span>
<span class="muted">${re(e.last_seen,J.value)}</span>
</li>`;function M$({source:e}){let t=Object.entries(e.faults).filter(([,n])=>n>0).map(([n,o])=>`${n.replaceAll("_"," ")} ${o}×`);return i`
<li class="source" data-name=${e.name}>
<div class="transfer-head">
<strong>${e.name}</strong><span class="muted">${k$[e.name]}</span>
<span class="spring"></span>
<span class=${`state ${C$[e.state]??""}`}>${T$[e.state]??e.state}</span>
</div>
${e.enabled&&e.name==="mdns"&&e.state==="off"?i`<p class="facts-line">optional; used while avahi-daemon and p2p are running</p>`:e.enabled?i`<p class="facts-line">
${e.announced&&"announces this node · "}found ${Z(e.discovered,"node")} ·
${" "}ran ${Z(e.runs,"time")}${t.length>0&&` · ${t.join(", ")}`}</p>`:i`<p class="facts-line">${S$[e.name]??`switched off by discovery.${e.name}.enabled`}</p>`}
${e.error&&i`<p class="transfer-error">${_(e.error)}</p>`}
${e.sightings.length>0&&i`
<details class="sources"><summary>sees ${Z(e.sightings.length,"node")}</summary>
<ul>${e.sightings.map(n=>i`<${P$} key=${n.id} s=${n} />`)}</ul>
</details>`}
</li>`}function gd(){return Vn.value?i`<${F} problem=${Vn.value}
doing="Reading the sources:" />`:aa.value?i`
<ul class="source-list">${aa.value.map(e=>i`
<${M$} key=${e.name} source=${e} />`)}</ul>`:i`<p class="muted">Reading…</p>`}var E$=["surface","sunken","line","text","muted","accent","bad","link-good","link-fair","link-poor","link-unknown","link-lost"];function Ys(e){let t=getComputedStyle(e);return Object.fromEntries(E$.map(n=>[n,t.getPropertyValue(`--${n}`).trim()]))}var O$={poor:[6,3],unknown:[2,3],lost:[4,4]},N$=["unknown","good","fair","poor","lost"],Ya=e=>hs(e)?"lost":gc(e.data),ot=e=>_(e.data.name)||A(e.id),A$=60;function wd(e){let t=e.nodes.size>A$?7:11;for(let n of e.nodes.values())n.radius=t+(n.data.state==="self"?2:0)}var D$=1e5,L$=12,Ja=({data:e})=>(e.rx_bps??0)+(e.tx_bps??0),z$=e=>new Set([...e.links.values()].filter(t=>!hs(t)&&Ja(t)>=D$).sort((t,n)=>Ja(n)-Ja(t)).slice(0,L$));function F$(e,t){if(!t.has(e))return 0;let n=e.data.rx_bps>e.data.tx_bps;return e.source.id===e.data.from===n?-1:1}var R$=15;function B$({nodes:e,links:t}){let n=e.size*(e.size-1)/2;return t.size>R$&&t.size>n/2}function I$(e){let t=new Map,n=z$(e);for(let o of e.links.values()){let a=Ya(o),r=F$(o,n),s=a==="lost"?2:r?vc(Ja(o)):1,l=`${N$.indexOf(a)}${s}${r}`,c=t.get(l);c?c.links.push(o):t.set(l,{key:l,look:a,width:s,way:r,links:[o]})}return[...t.values()].sort((o,a)=>o.key<a.key?-1:1)}var Xa=300;function j$(e,{source:t,target:n}){e.moveTo(t.x,t.y),e.lineTo(n.x,n.y)}function H$(e,{source:t,target:n},o,a){let r=Math.hypot(n.x-t.x,n.y-t.y)||1,s=(t.y-n.y)/r*a,l=(n.x-t.x)/r*a;for(let c=(1-o)/2;c<o/2;c++)e.moveTo(t.x+c*s,t.y+c*l),e.lineTo(n.x+c*s,n.y+c*l)}function $d(e,t,n,{view:o,ratio:a},r){let s=1/o.k,l=s/a;e.beginPath(),e.lineWidth=r?l:n*s;for(let c of t)r?H$(e,c,Math.round(n*a),l):j$(e,c);e.stroke()}var U$=[7,7],xd=14;function G$(e,t){let{colors:n,groups:o,focus:a,selected:r,view:s}=t,l=t.graph.links.size>Xa,c=B$(t.graph);for(let{look:d,width:u,way:m,links:f}of o){let p=!m&&d!=="poor"&&d!=="lost";if(e.strokeStyle=m?n.accent:n[`link-${d}`],e.setLineDash(f.length>Xa?[]:(m?U$:O$[d]??[]).map($=>$/s.k)),e.lineDashOffset=-m*t.phase/s.k,e.globalAlpha=d==="lost"?1:a?.1:p||l?.45:.9,p&&c||$d(e,f,u,t,l),!a)continue;e.globalAlpha=1;let v=f.filter(({source:$,target:g})=>a.has($)&&a.has(g)&&(!r||$===r||g===r));$d(e,v,u+1,t,!1)}e.setLineDash([]),e.globalAlpha=1}function q$(e,{graph:t,colors:n,view:o,font:a}){for(let[r,s]of ro(t)){let l=s.reduce((u,m)=>u+m.x,0)/s.length,c=s.reduce((u,m)=>u+m.y,0)/s.length,d=38+Math.max(...s.map(u=>Math.hypot(u.x-l,u.y-c)));e.beginPath(),e.arc(l,c,d,0,2*Math.PI),e.fillStyle=n.sunken,e.strokeStyle=n.line,e.lineWidth=1/o.k,e.fill(),e.stroke(),e.font=a.replace("12px",`${13/o.k}px`),e.textAlign="center",e.textBaseline="bottom",e.fillStyle=n.muted,e.fillText(_(r),l,c-d-4/o.k)}}function Qs(e,t,n){e.beginPath();for(let o of t){let a=o.radius+n;e.moveTo(o.x+a,o.y),e.arc(o.x,o.y,a,0,2*Math.PI)}}function W$(e,t){e.beginPath();for(let n of t){let o=n.radius*.45;e.moveTo(n.x-o,n.y-o),e.lineTo(n.x+o,n.y+o),e.moveTo(n.x+o,n.y-o),e.lineTo(n.x-o,n.y+o)}}var ft=e=>e.goneAt||e.data.state==="lost"?"lost":e.data.state;function Js(e,t,n){Qs(e,t,0),e.fillStyle=n.surface,e.strokeStyle=n["link-unknown"],e.lineWidth=3,e.fill(),e.stroke();for(let o of[!1,!0]){e.beginPath();for(let a of t){let r=yn(a);if(r>.95!==o||r===0)continue;let s=-Math.PI/2;e.moveTo(a.x,a.y-a.radius),e.arc(a.x,a.y,a.radius,s,s+2*Math.PI*Math.max(.03,r))}e.strokeStyle=o?n.bad:n.accent,e.stroke()}}function vd(e,t,n,o){e.beginPath();for(let a of t)e.moveTo(a.x+a.radius*o,a.y),e.arc(a.x,a.y,a.radius*o,0,2*Math.PI);e.fillStyle=n.accent,e.fill()}var V$={reachable:Js,connected(e,t,n){Js(e,t,n),vd(e,t,n,.3)},lost(e,t,n){Qs(e,t,0),e.fillStyle=n.surface,e.strokeStyle=n.bad,e.lineWidth=2,e.fill(),e.stroke(),W$(e,t),e.stroke()},self(e,t,n){Js(e,t,n),vd(e,t,n,.55)}},_d=["lost","reachable","connected","self"],K$=e=>_d.find(t=>t===ft(e))??"reachable";function J$(e,{graph:t,focus:n,selected:o,colors:a,view:r}){let s=[...t.nodes.values()];for(let l of[!0,!1]){let c=s.filter(d=>(n!==null&&!n.has(d))===l);e.globalAlpha=l?.25:1;for(let d of _d){let u=c.filter(m=>K$(m)===d);u.length&&V$[d](e,u,a)}}o&&(Qs(e,[o],8/r.k),e.strokeStyle=a.text,e.lineWidth=2/r.k,e.stroke())}var bd=(e,t)=>(t===e.selected?4e6:0)+(t===e.hovered?2e6:0)+(t.data.state==="self"?1e6:0)+(e.focus?.has(t)?1e4:0)+t.radius,yd=new WeakMap;function X$(e,t){let{name:n}=t.data,o=yd.get(t);if(o&&o.name===n)return o;let a=ot(t),r=a.length>24?`${a.slice(0,23)}…`:a,s={name:n,text:r,width:e.measureText(r).width};return yd.set(t,s),s}var Xs=class{taken=[];take(t){let n=this.taken.every(o=>t.x1<o.x0||t.x0>o.x1||t.y1<o.y0||t.y0>o.y1);return n&&this.taken.push(t),n}};function Y$(e,t,n){let{colors:o,view:a,focus:r,selected:s}=t;if(t.graph.links.size>Xa)return;let l=({data:d})=>Math.max(d.rx_bps,d.tx_bps),c=t.groups.flatMap(({way:d,links:u})=>d?u:[]).filter(({source:d,target:u})=>s?d===s||u===s:!r||r.has(d)&&r.has(u)).sort((d,u)=>l(u)-l(d));e.textAlign="center",e.lineWidth=4;for(let d of c){let u=(d.source.x+d.target.x)/2*a.k+a.x,m=(d.source.y+d.target.y)/2*a.k+a.y,f=De(l(d),t.inBits),p=e.measureText(f).width/2+2;n.take({x0:u-p,x1:u+p,y0:m-8,y1:m+8})&&(e.strokeStyle=o.surface,e.strokeText(f,u,m),e.fillStyle=o.accent,e.fillText(f,u,m))}}function Q$(e,t){let{colors:n,view:o,width:a,height:r}=t,s=new Xs,l=t.graph.nodes.size>150?40:150;e.font=t.font,e.textAlign="left",e.textBaseline="middle",e.lineJoin="round",e.lineWidth=3;for(let c of t.byWeight){if(s.taken.length>=l)break;if(t.focus&&!t.focus.has(c)&&c!==t.hovered)continue;let d=c.x*o.k+o.x,u=c.y*o.k+o.y,m=d+c.radius*o.k+6;if(d<0||m>a||u<0||u>r)continue;let f=X$(e,c),p={x0:m-2,x1:m+f.width+2,y0:u-8,y1:u+8};s.take(p)&&(e.globalAlpha=ft(c)==="lost"?.75:1,e.strokeStyle=n.surface,e.strokeText(f.text,m,u),e.fillStyle=n.text,e.fillText(f.text,m,u))}e.globalAlpha=1,Y$(e,t,s)}function kd(e){e.groups=I$(e.graph),e.isMoving=e.graph.links.size<=Xa&&e.groups.some(t=>t.way),Qa(e)}function Qa(e){e.byWeight=[...e.graph.nodes.values()].sort((t,n)=>bd(e,n)-bd(e,t))}function Zs(e,t){let{view:n,ratio:o,width:a,height:r}=t;e.setTransform(o,0,0,o,0,0),e.clearRect(0,0,a,r),e.save(),e.translate(n.x,n.y),e.scale(n.k,n.k),q$(e,t),G$(e,t),J$(e,t),e.restore(),Q$(e,t)}var Z$=({look:e})=>i`
<span class="link-word"><span class=${`swatch ${e}`}></span>${e}</span>`;function ev(e,t){let{rx_bps:n,tx_bps:o,from:a}=e.data;return a===t.id?{rx:n,tx:o}:{rx:o,tx:n}}function tv({link:e,node:t,onSelect:n}){let o=ao(e,t),{rx:a,tx:r}=ev(e,t),s=X.value==="bits",l=Ya(e);return i`
<tr>
<th scope="row"><button type="button" class="link-button"
onClick=${()=>n(o)}>${ot(o)}</button></th>
<td><span class=${`swatch ${l}`}></span><span class="offscreen">${l}</span></td>
<td class="num">${l==="lost"?"lost":ke(e.data.rtt_ms)}</td>
<td class="num">${gt(e.data.loss)}</td>
<td class="num">${Ue(a,s)}</td>
<td class="num">${Ue(r,s)}</td>
</tr>`}var Sd=({node:e,at:t,onSelect:n})=>i`
<div class="table-box" tabindex="0" role="region" aria-label="Links of this node">
<table class="table dense">
<thead><tr>
<th scope="col">To</th>
<th scope="col"><span class="offscreen">Quality</span></th>
<th scope="col" class="num">RTT</th><th scope="col" class="num">Loss</th>
<th scope="col" class="num">In</th><th scope="col" class="num">Out</th>
</tr></thead>
<tbody>${e.links.map(o=>i`
<${tv} key=${o.key} link=${o} node=${e}
at=${t} onSelect=${n} />`)}</tbody>
</table>
</div>`,Td=50,nv={name:e=>ot(e.source),to:e=>ot(e.target),rtt:e=>e.data.rtt_ms,loss:e=>e.data.loss,rx:e=>e.data.rx_bps,tx:e=>e.data.tx_bps},ov=(e,t,n,o)=>e.map(a=>({it:a,v:t(a),id:o(a)})).sort((a,r)=>Gn(a.v,r.v,n)||(a.id<r.id?-1:1)).map(({it:a})=>a);function av({link:e,onSelect:t}){let n=e.data,o=X.value==="bits",a=r=>i`
<button type="button" class="link-button"
onClick=${()=>t(r)}>${ot(r)}</button>`;return i`
<tr>
<th scope="row">${a(e.source)}</th>
<td>${a(e.target)}</td>
<td><${Z$} look=${Ya(e)} /></td>
<td class="num">${ke(n.rtt_ms)}</td>
<td class="num">${gt(n.loss)}</td>
<td class="num extra">${Ue(n.rx_bps,o)}</td>
<td class="num extra">${Ue(n.tx_bps,o)}</td>
<td class="extra">${_(n.path)||"–"}</td>
</tr>`}var rv=e=>i`
<tr>
<${ve} name="name" label="From" ...${e} />
<${ve} name="to" label="To" ...${e} />
<th scope="col">Link</th>
<${ve} name="rtt" label="RTT" className="num" ...${e} />
<${ve} name="loss" label="Loss" className="num" ...${e} />
<${ve} name="rx" label="In" className="num extra" ...${e} />
<${ve} name="tx" label="Out" className="num extra" ...${e} />
<th scope="col" class="extra">Path</th>
</tr>`,sv={key:"name",isDown:!1},iv=["rx","tx"];function Cd({onSelect:e}){let[t,n]=M(sv),[o,a]=M(Td),r=zt.value,s=We.value,l=d=>n(t.key===d?{key:d,isDown:!t.isDown}:{key:d,isDown:iv.includes(d)}),c=ov(xa.value.filter(d=>co(d.source,r)||co(d.target,r)),nv[t.key],t.isDown,d=>d.key);return i`
<table class="table links-table">
<caption class="offscreen">Links between machines</caption>
<thead><${rv} sorting=${t} onSort=${l} /></thead>
<tbody>${c.slice(0,o).map(d=>i`
<${av} key=${d.key} link=${d} at=${s} onSelect=${e} />`)}</tbody>
</table>
${!c.length&&i`<p class="muted">${r?"Nothing is like that.":"No machine is connected to another one yet."}</p>`}
${c.length>o&&i`
<div class="pager"><button type="button" class="button small"
onClick=${()=>a(o+6*Td)}>
Show more (${c.length-o} left)</button></div>`}`}var lv=/^[0-9a-f]{64}$/i,cv=/^[a-z2-7]{52}$/i,Md=/^(?:[0-9a-f]{64}|[a-z2-7]{52})(?:@\S+:\d{1,5})?$/i;function ei(e){let t=e.trim();return t?lv.test(t)||cv.test(t)?{kind:"hash",value:t.toLowerCase()}:/^blob[a-z2-7]{20,}$/i.test(t)?{kind:"ticket",value:t}:/^(node|endpoint)[a-z2-7]{20,}$/i.test(t)?{kind:"node"}:{kind:"unknown"}:{kind:"empty"}}var Ed=e=>e.split(/[\s,]+/).filter(Boolean),Od=e=>Md.test(e);function ti(e){let t=e.trim();return Md.test(t)?{address:t}:/^(node|endpoint|blob|doc)[a-z2-7]{20,}$/i.test(t)?{ticket:t}:null}var uv={s:1,min:60,h:3600,d:86400},Pd={B:1,kB:1e3,MB:1e6,GB:1e9,KiB:2**10,MiB:2**20,GiB:2**30},Nd="A time is written like 90 s, 10 min or 2 h.",Ad="Parts are written like 0-16 MiB, 100-101 MB.";function Dd(e){if(!e.trim())return 0;let t=/^(\d+(?:[.,]\d+)?)\s*(s|min|h|d)$/.exec(e.trim());if(!t)return null;let n=Number(t[1].replace(",","."))*uv[t[2]];return n>0&&n<=366*86400?n:null}var dv=/^([\d.]+)\s*([kKMG]i?B|B)?\s*[-–]\s*([\d.]+)\s*([kKMG]i?B|B)?$/;function pv(e){let t=dv.exec(e.trim());if(!t)return null;let[,n,o,a,r]=t,s=Math.round(Number(n)*Pd[o??r??"B"]),l=Math.round(Number(a)*Pd[r??"B"]);return s<l?[s,l]:null}function Ld(e){let t=[];for(let n of e.split(",").filter(o=>o.trim())){let o=pv(n);if(!o)return null;t.push(o)}return t}var be=e=>_(e.name)||A(e.id),ni={connected:"Connected",connecting:"Connecting",disconnected:"Disconnected",disconnecting:"Disconnecting",failed:"Failed"},fv={connected:"good",connecting:"busy",failed:"bad"},oi=({peer:e})=>e.banned?i`<span class="state bad">Banned</span>`:i`<span class=${`state ${fv[e.state]??""}`}>${ni[e.state]??e.state}</span>`;async function On(e,t){try{await t()}catch(n){U(n,e)}Jn(),Vr()}var zd=e=>On(`Pinging ${be(e)}`,async()=>{let t=await w("POST",h.peerPing(e.id),{count:4}),{min:n,mean:o,max:a}=t.rtt_ms;H(`${be(e)}: ${t.received} of ${t.sent} came back in ${ke(o)} (${ke(n)} to ${ke(a)})${t.by==="quic"?", measured by QUIC":""}`)}),mv=e=>On(`Measuring ${be(e)}`,async()=>{H("This takes about eight seconds…");let t=await w("POST",h.bandwidth(),{peer:e.id}),n=X.value==="bits";H(`${be(e)}: ${De(t.download_bytes_per_s,n)} from there, ${De(t.upload_bytes_per_s,n)} to there`)}),Fd=e=>On(`Connecting to ${be(e)}`,async()=>{await w("POST",h.peers(),{address:e.id}),H(`${be(e)} is connected`)});async function ai(e,t,n,o=!0){return await ae({title:e,confirm:t,danger:o,body:n})!==null}var ri=({peer:e})=>i`
<p><strong>${be(e)}</strong><br /><code class="wrap">${e.id}</code></p>`;async function Rd(e){await ai("Disconnect and forget this peer?","Disconnect",i`
<${ri} peer=${e} />
<p>Its addresses and measurements are deleted. Discovery may find it again, and
it may connect again. Ban it to prevent that.</p>`)&&await On(`Disconnecting ${be(e)}`,async()=>{await w("DELETE",h.peer(e.id)),H(`${be(e)} is forgotten`),O.value.id===e.id&&Ge("machines")})}async function Bd(e){await ai("Ban this peer?","Ban",i`
<${ri} peer=${e} />
<p>It is disconnected, and refused until it is unbanned, also after a
restart.</p>`)&&await On(`Banning ${be(e)}`,async()=>{await w("POST",h.peerBan(e.id)),H(`${be(e)} is banned`)})}async function Id(e){await ai("Unban this peer?","Unban",i`
<${ri} peer=${e} />
<p>It may connect again, and this node connects to it when it is
found.</p>`,!1)&&await On(`Unbanning ${be(e)}`,async()=>{await w("POST",h.peerUnban(e.id)),H(`${be(e)} is unbanned`)})}var jd=e=>[...e.state==="connected"?[{label:"Ping",run:()=>zd(e)},...e.member?[{label:"Measure the speed",run:()=>mv(e)}]:[]]:e.banned?[]:[{label:"Connect",run:()=>Fd(e)}],{label:"Copy id",run:()=>ce(e.id,"Node id")},{label:"Disconnect…",danger:!0,run:()=>Rd(e)},e.banned?{label:"Unban…",run:()=>Id(e)}:{label:"Ban…",danger:!0,run:()=>Bd(e)}],hv={firn:"Firn node",iroh:"stock iroh endpoint",unknown:"not known yet"},gv=({p:e})=>i`
<div class="action-row">
${e.state==="connected"?i`<button type="button" class="button small" onClick=${()=>zd(e)}>Ping</button>`:!e.banned&&i`<button type="button" class="button small"
onClick=${()=>Fd(e)}>Connect</button>`}
<button type="button" class="button small" onClick=${()=>Rd(e)}>Disconnect…</button>
${e.banned?i`<button type="button" class="button small" onClick=${()=>Id(e)}>Unban…</button>`:i`<button type="button" class="button small" onClick=${()=>Bd(e)}>Ban…</button>`}
<${I} text=${L("GET",h.peer(e.id))} what="Curl command" label="curl" />
</div>`;function $v({p:e}){if(!e.samples.length)return null;let t=X.value==="bits",n=a=>e.samples.map(r=>r[a]),o=a=>Ue(a,t);return i`
<section aria-label="The last minute">
<h3>The last minute</h3>
<div class="sparks">
<${vo} name="RTT" values=${n("rtt_ms")} format=${ke} />
<${vo} name="In" values=${n("rx_bps")} format=${o} />
<${vo} name="Out" values=${n("tx_bps")} format=${o} />
<${vo} name="Loss" values=${n("loss")} format=${gt} tone="bad" />
</div>
</section>`}var vv=({list:e})=>i`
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
</section>`,bv={served:"served",wrong_data:"wrong data",stalled:"stalled",timed_out:"timed out",broke_protocol:"broke the protocol"};function yv({p:e}){let t=e.state==="connected",n=Object.entries(e.deeds).filter(([,o])=>o>0).map(([o,a])=>`${bv[o]??o} ${a}×`);return i`
<dl class="facts tight">
<${k} name="Id"><${je} text=${e.id} what="Node id" /></${k}>
<${k} name="Kind">${hv[e.kind]??e.kind}${e.agent&&`, ${_(e.agent)}`}</${k}>
<${k} name="Since">${re(e.since,J.value)}</${k}>
<${k} name="Found by">${e.discovered_by}${e.pinned&&", pinned"}</${k}>
${t&&i`
<${k} name="Path"><span title=${e.path?.why}>${e.path?.addr??"–"}</span>
${e.direction&&i`<span class="muted"> ${e.direction==="in"?"it dialled":"we dialled"}</span>`}</${k}>
<${k} name="RTT">${ke(e.rtt_ms)}
<span class="muted"> ± ${ke(e.rtt_var_ms)}</span></${k}>
<${k} name="Loss">${gt(e.loss)}</${k}>
<${k} name="Window">${P(e.quality.cwnd)}</${k}>
<${k} name="Received, sent">${P(e.quality.rx_bytes)}, ${P(e.quality.tx_bytes)}</${k}>
${e.observed&&i`<${k} name="Sees this node at"><code>${e.observed}</code></${k}>`}`}
<${k} name="Score">${e.score.toFixed(2)}</${k}>
<${k} name="Reputation">${e.reputation}
${n.length>0&&i`<span class="muted"> ${n.join(", ")}</span>`}</${k}>
<${k} name="Reconnects">${e.reconnects}</${k}>
${!t&&e.next_dial_in_s!=null&&i`
<${k} name="Tried again in">${we(e.next_dial_in_s)}</${k}>`}
${!t&&i`<${k} name="Last connected">${re(e.last_connected,J.value)}</${k}>`}
</dl>`}function Hd(){let e=Xn.value?.id===O.value.id?Xn.value:null;if(ln.value)return i`<${F} problem=${ln.value}
doing="Reading the peer:" onRetry=${Vr} />`;if(!e)return i`<p class="muted">Reading…</p>`;let t=ha(e);return i`
<div class="card-head">
<h2 class="file-name" id="peer-title">${be(e)}</h2>
<${oi} peer=${e} />
</div>
${e.last_error&&i`
<div class=${e.state==="connected"?"note":"problem"}>
<p><strong>Last error:</strong> ${lt(e.last_error)}</p>
${t&&i`<p class="muted">${t}</p>`}</div>`}
${!e.last_error&&t&&i`<div class="note"><p>${t}</p></div>`}
<${gv} p=${e} />
<${yv} p=${e} />
<${$v} p=${e} />
<${vv} list=${e.addresses} />`}var Ud=100,wv=({peer:e})=>{let t=ha(e);return e.state==="connected"||!t&&!e.last_error?null:i`
<tr class="trouble"><td colspan="8">
${e.last_error&&i`<span class="transfer-error">${lt(e.last_error)}</span>`}
${" "}${t&&i`<span class="muted">${t}</span>`}</td></tr>`};function qd({id:e}){We.value;let t=Me.nodes.get(e);if(t?.data.free==null)return i`<span class="muted">–</span>`;let n=Math.round(100*yn(t));return i`
<span class="disk-cell" title=${`${W(t.data.free)} free`}>
<${dt} percent=${n} label="Disk in use" tone=${n>95?"bad":""} />
<span class="num">${P(t.data.free)}</span></span>`}var Za=e=>_(Me.nodes.get(e)?.data.site),xv=({isChosen:e})=>V.value&&i`
<tr class=${e?"selected":""} data-id=${V.value.id} data-state="self">
<th scope="row">
<a href=${R("machines",V.value.id)}>${_(V.value.name)}</a>
<span class="sub muted">${Za(V.value.id)&&i`<span>${Za(V.value.id)}</span>`}</span></th>
<td><span class="state busy">This machine</span></td>
<td class="second"><${qd} id=${V.value.id} /></td>
<td class="num">–</td><td class="num extra">–</td><td class="num extra">–</td>
<td class="num extra">–</td><td class="cell-menu"></td>
</tr>`;function _v({peer:e,isChosen:t}){let n=X.value==="bits",o=e.state==="connected",a=r=>o?r:"–";return i`
<tr class=${t?"selected":""} data-id=${e.id} data-state=${e.state}>
<th scope="row">
<a href=${R("machines",e.id)} aria-current=${t?"true":void 0}>${be(e)}</a>
<span class="sub muted">${Za(e.id)&&i`<span>${Za(e.id)}</span>`}
${e.kind==="iroh"&&i`<span>iroh</span>`}
</span>
</th>
<td><${oi} peer=${e} /></td>
<td class="second"><${qd} id=${e.id} /></td>
<td class="num">${a(ke(e.rtt_ms))}</td>
<td class="num extra">${a(gt(e.loss))}</td>
<td class="num extra">${a(Ue(e.rx_bps,n))}</td>
<td class="num extra">${a(Ue(e.tx_bps,n))}</td>
<td class="cell-menu"><${Ce} label=${`More for ${be(e)}`}
items=${jd(e)} /></td>
</tr>
<${wv} peer=${e} />`}var kv=()=>{let e={sorting:Kn.value,onSort:zl};return i`
<tr>
<${ve} name="name" label="Machine" ...${e} />
<${ve} name="state" label="State" ...${e} />
<th scope="col" class="second">Free</th>
<${ve} name="rtt" label="RTT" className="num" ...${e} />
<${ve} name="loss" label="Loss" className="num extra" ...${e} />
<${ve} name="rx" label="In" className="num extra" ...${e} />
<${ve} name="tx" label="Out" className="num extra" ...${e} />
<th scope="col"><span class="offscreen">Actions</span></th>
</tr>`};function Wd(){let e=Fl.value??{},t=(n,o)=>i`
<option value=${n}>${o}${e[n]?` (${e[n]})`:""}</option>`;return i`
<label class="offscreen" for="peer-state">State</label>
<select id="peer-state" class="narrow" value=${Xe.value}
onChange=${B(n=>{Xe.value=n})}>
<option value="">All states${e.known?` (${e.known})`:""}</option>
${Object.entries(ni).map(([n,o])=>t(n,o))}
${t("banned","Banned")}
</select>`}var Tv=()=>i`
<div class="empty">
<p><strong>${Xe.value||zt.value?"No machine is like that.":"No other machine is known yet."}</strong></p>
${Xe.value?i`
<button type="button" class="button small"
onClick=${()=>{Xe.value=""}}>Show all</button>`:i`
<p>Type <code>firn cluster new</code> here and <code>firn cluster join CODE</code> on the
others. Or paste the address or ticket of a node below.</p>`}
</div>`,Sv=(e,t)=>!t||e.id.startsWith(t)||(e.name??"").toLowerCase().includes(t);function Vd(){let[e,t]=M(Ud),n=zt.value,o=Ll.value?.filter(l=>Sv(l,n)),a=oa.value,r=l=>l===O.value.id,s=!Xe.value&&(!n||_(V.value?.name).toLowerCase().includes(n));return a&&!o?i`<${F} problem=${a} doing="Reading the machines:"
onRetry=${Jn} />`:o?i`
${a&&i`<${F} problem=${a} doing="Reading the machines:" />`}
${(o.length>0||s)&&i`
<table class="table peers">
<caption class="offscreen">Machines</caption>
<thead><${kv} /></thead>
<tbody>${s&&i`<${xv} isChosen=${r(V.value?.id)} />`}
${o.slice(0,e).map(l=>i`
<${_v} key=${l.id} peer=${l} isChosen=${r(l.id)} />`)}</tbody>
</table>`}
${!o.length&&i`<${Tv} />`}
${o.length>e&&i`
<div class="pager"><button type="button" class="button small"
onClick=${()=>t(e+4*Ud)}>
Show more (${o.length-e} left)</button></div>`}
${Gr.value&&i`<p class="muted">There are more. These are the
first ${fe(o.length)} by id.</p>`}`:i`<p class="muted">Reading…</p>`}var Gd={message:"This is neither id@ip:port, nor an id (64 hex digits), nor a ticket."};function Kd(){let[e,t]=M(""),[n,o]=M(null),[a,r]=M(!1),s=async c=>{c.preventDefault();let d=ti(e);if(!d)return o(Gd);r(!0),o(null);try{let u=await w("POST",h.peers(),d);H(`${be(u)} is connected`),t(""),Jn()}catch(u){o(N(u))}return r(!1)},l=()=>{let c=ti(e);c?ce(L("POST",h.peers(),{body:c}),"Curl command"):o(Gd)};return i`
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
<${He} error=${n} id="connect-error" />
</form>`}function Cv(e){let t=+this._x.call(null,e),n=+this._y.call(null,e);return Xd(this.cover(t,n),t,n,e)}function Xd(e,t,n,o){if(isNaN(t)||isNaN(n))return e;var a,r=e._root,s={data:o},l=e._x0,c=e._y0,d=e._x1,u=e._y1,m,f,p,v,$,g,y,x;if(!r)return e._root=s,e;for(;r.length;)if(($=t>=(m=(l+d)/2))?l=m:d=m,(g=n>=(f=(c+u)/2))?c=f:u=f,a=r,!(r=r[y=g<<1|$]))return a[y]=s,e;if(p=+e._x.call(null,r.data),v=+e._y.call(null,r.data),t===p&&n===v)return s.next=r,a?a[y]=s:e._root=s,e;do a=a?a[y]=new Array(4):e._root=new Array(4),($=t>=(m=(l+d)/2))?l=m:d=m,(g=n>=(f=(c+u)/2))?c=f:u=f;while((y=g<<1|$)===(x=(v>=f)<<1|p>=m));return a[x]=r,a[y]=s,e}function Pv(e){Array.isArray(e)||(e=Array.from(e));let t=e.length,n=new Float64Array(t),o=new Float64Array(t),a=1/0,r=a,s=-a,l=s;for(let c=0,d,u,m;c<t;++c){if(isNaN(u=+this._x.call(null,d=e[c]))||isNaN(m=+this._y.call(null,d))){n[c]=NaN;continue}n[c]=u,o[c]=m,u<a&&(a=u),u>s&&(s=u),m<r&&(r=m),m>l&&(l=m)}if(a>s||r>l)return this;this.cover(a,r).cover(s,l);for(let c=0;c<t;++c)Xd(this,n[c],o[c],e[c]);return this}function Mv(e,t){if(isNaN(e=+e)||isNaN(t=+t))return this;var n=this._x0,o=this._y0,a=this._x1,r=this._y1;if(isNaN(n))a=(n=Math.floor(e))+1,r=(o=Math.floor(t))+1;else{for(var s=a-n||1,l=this._root,c,d;n>e||e>=a||o>t||t>=r;)switch(d=(t<o)<<1|e<n,c=new Array(4),c[d]=l,l=c,s*=2,d){case 0:a=n+s,r=o+s;break;case 1:n=a-s,r=o+s;break;case 2:a=n+s,o=r-s;break;case 3:n=a-s,o=r-s;break}this._root&&this._root.length&&(this._root=l)}return this._x0=n,this._y0=o,this._x1=a,this._y1=r,this}function Ev(){var e=[];return this.visit(function(t){if(!t.length)do e.push(t.data);while(t=t.next)}),e}function Ov(e){return arguments.length?this.cover(+e[0][0],+e[0][1]).cover(+e[1][0],+e[1][1]):isNaN(this._x0)?void 0:[[this._x0,this._y0],[this._x1,this._y1]]}function Ee(e,t,n,o,a){this.node=e,this.x0=t,this.y0=n,this.x1=o,this.y1=a}function Nv(e,t,n){var o,a=this._x0,r=this._y0,s,l,c,d,u=this._x1,m=this._y1,f=[],p=this._root,v,$;for(p&&f.push(new Ee(p,a,r,u,m)),n==null?n=1/0:(a=e-n,r=t-n,u=e+n,m=t+n,n*=n);v=f.pop();)if(!(!(p=v.node)||(s=v.x0)>u||(l=v.y0)>m||(c=v.x1)<a||(d=v.y1)<r))if(p.length){var g=(s+c)/2,y=(l+d)/2;f.push(new Ee(p[3],g,y,c,d),new Ee(p[2],s,y,g,d),new Ee(p[1],g,l,c,y),new Ee(p[0],s,l,g,y)),($=(t>=y)<<1|e>=g)&&(v=f[f.length-1],f[f.length-1]=f[f.length-1-$],f[f.length-1-$]=v)}else{var x=e-+this._x.call(null,p.data),E=t-+this._y.call(null,p.data),T=x*x+E*E;if(T<n){var j=Math.sqrt(n=T);a=e-j,r=t-j,u=e+j,m=t+j,o=p.data}}return o}function Av(e){if(isNaN(u=+this._x.call(null,e))||isNaN(m=+this._y.call(null,e)))return this;var t,n=this._root,o,a,r,s=this._x0,l=this._y0,c=this._x1,d=this._y1,u,m,f,p,v,$,g,y;if(!n)return this;if(n.length)for(;;){if((v=u>=(f=(s+c)/2))?s=f:c=f,($=m>=(p=(l+d)/2))?l=p:d=p,t=n,!(n=n[g=$<<1|v]))return this;if(!n.length)break;(t[g+1&3]||t[g+2&3]||t[g+3&3])&&(o=t,y=g)}for(;n.data!==e;)if(a=n,!(n=n.next))return this;return(r=n.next)&&delete n.next,a?(r?a.next=r:delete a.next,this):t?(r?t[g]=r:delete t[g],(n=t[0]||t[1]||t[2]||t[3])&&n===(t[3]||t[2]||t[1]||t[0])&&!n.length&&(o?o[y]=n:this._root=n),this):(this._root=r,this)}function Dv(e){for(var t=0,n=e.length;t<n;++t)this.remove(e[t]);return this}function Lv(){return this._root}function zv(){var e=0;return this.visit(function(t){if(!t.length)do++e;while(t=t.next)}),e}function Fv(e){var t=[],n,o=this._root,a,r,s,l,c;for(o&&t.push(new Ee(o,this._x0,this._y0,this._x1,this._y1));n=t.pop();)if(!e(o=n.node,r=n.x0,s=n.y0,l=n.x1,c=n.y1)&&o.length){var d=(r+l)/2,u=(s+c)/2;(a=o[3])&&t.push(new Ee(a,d,u,l,c)),(a=o[2])&&t.push(new Ee(a,r,u,d,c)),(a=o[1])&&t.push(new Ee(a,d,s,l,u)),(a=o[0])&&t.push(new Ee(a,r,s,d,u))}return this}function Rv(e){var t=[],n=[],o;for(this._root&&t.push(new Ee(this._root,this._x0,this._y0,this._x1,this._y1));o=t.pop();){var a=o.node;if(a.length){var r,s=o.x0,l=o.y0,c=o.x1,d=o.y1,u=(s+c)/2,m=(l+d)/2;(r=a[0])&&t.push(new Ee(r,s,l,u,m)),(r=a[1])&&t.push(new Ee(r,u,l,c,m)),(r=a[2])&&t.push(new Ee(r,s,m,u,d)),(r=a[3])&&t.push(new Ee(r,u,m,c,d))}n.push(o)}for(;o=n.pop();)e(o.node,o.x0,o.y0,o.x1,o.y1);return this}function Bv(e){return e[0]}function Iv(e){return arguments.length?(this._x=e,this):this._x}function jv(e){return e[1]}function Hv(e){return arguments.length?(this._y=e,this):this._y}function er(e,t,n){var o=new si(t??Bv,n??jv,NaN,NaN,NaN,NaN);return e==null?o:o.addAll(e)}function si(e,t,n,o,a,r){this._x=e,this._y=t,this._x0=n,this._y0=o,this._x1=a,this._y1=r,this._root=void 0}function Jd(e){for(var t={data:e.data},n=t;e=e.next;)n=n.next={data:e.data};return t}var Oe=er.prototype=si.prototype;Oe.copy=function(){var e=new si(this._x,this._y,this._x0,this._y0,this._x1,this._y1),t=this._root,n,o;if(!t)return e;if(!t.length)return e._root=Jd(t),e;for(n=[{source:t,target:e._root=new Array(4)}];t=n.pop();)for(var a=0;a<4;++a)(o=t.source[a])&&(o.length?n.push({source:o,target:t.target[a]=new Array(4)}):t.target[a]=Jd(o));return e};Oe.add=Cv;Oe.addAll=Pv;Oe.cover=Mv;Oe.data=Ev;Oe.extent=Ov;Oe.find=Nv;Oe.remove=Av;Oe.removeAll=Dv;Oe.root=Lv;Oe.size=zv;Oe.visit=Fv;Oe.visitAfter=Rv;Oe.x=Iv;Oe.y=Hv;var Uv={value:()=>{}};function ii(){for(var e=0,t=arguments.length,n={},o;e<t;++e){if(!(o=arguments[e]+"")||o in n||/[\s.]/.test(o))throw new Error("illegal type: "+o);n[o]=[]}return new tr(n)}function tr(e){this._=e}function Gv(e,t){return e.trim().split(/^|\s+/).map(function(n){var o="",a=n.indexOf(".");if(a>=0&&(o=n.slice(a+1),n=n.slice(0,a)),n&&!t.hasOwnProperty(n))throw new Error("unknown type: "+n);return{type:n,name:o}})}tr.prototype=ii.prototype={constructor:tr,on:function(e,t){var n=this._,o=Gv(e+"",n),a,r=-1,s=o.length;if(arguments.length<2){for(;++r<s;)if((a=(e=o[r]).type)&&(a=qv(n[a],e.name)))return a;return}if(t!=null&&typeof t!="function")throw new Error("invalid callback: "+t);for(;++r<s;)if(a=(e=o[r]).type)n[a]=Yd(n[a],e.name,t);else if(t==null)for(a in n)n[a]=Yd(n[a],e.name,null);return this},copy:function(){var e={},t=this._;for(var n in t)e[n]=t[n].slice();return new tr(e)},call:function(e,t){if((a=arguments.length-2)>0)for(var n=new Array(a),o=0,a,r;o<a;++o)n[o]=arguments[o+2];if(!this._.hasOwnProperty(e))throw new Error("unknown type: "+e);for(r=this._[e],o=0,a=r.length;o<a;++o)r[o].value.apply(t,n)},apply:function(e,t,n){if(!this._.hasOwnProperty(e))throw new Error("unknown type: "+e);for(var o=this._[e],a=0,r=o.length;a<r;++a)o[a].value.apply(t,n)}};function qv(e,t){for(var n=0,o=e.length,a;n<o;++n)if((a=e[n]).name===t)return a.value}function Yd(e,t,n){for(var o=0,a=e.length;o<a;++o)if(e[o].name===t){e[o]=Uv,e=e.slice(0,o).concat(e.slice(o+1));break}return n!=null&&e.push({name:t,value:n}),e}var Nn=0,Mo=0,Po=0,Zd=1e3,nr,Eo,or=0,Vt=0,ar=0,Oo=typeof performance=="object"&&performance.now?performance:Date,ep=typeof window=="object"&&window.requestAnimationFrame?window.requestAnimationFrame.bind(window):function(e){setTimeout(e,17)};function tp(){return Vt||(ep(Wv),Vt=Oo.now()+ar)}function Wv(){Vt=0}function li(){this._call=this._time=this._next=null}li.prototype=ui.prototype={constructor:li,restart:function(e,t,n){if(typeof e!="function")throw new TypeError("callback is not a function");n=(n==null?tp():+n)+(t==null?0:+t),!this._next&&Eo!==this&&(Eo?Eo._next=this:nr=this,Eo=this),this._call=e,this._time=n,ci()},stop:function(){this._call&&(this._call=null,this._time=1/0,ci())}};function ui(e,t,n){var o=new li;return o.restart(e,t,n),o}function Vv(){tp(),++Nn;for(var e=nr,t;e;)(t=Vt-e._time)>=0&&e._call.call(void 0,t),e=e._next;--Nn}function Qd(){Vt=(or=Oo.now())+ar,Nn=Mo=0;try{Vv()}finally{Nn=0,Jv(),Vt=0}}function Kv(){var e=Oo.now(),t=e-or;t>Zd&&(ar-=t,or=e)}function Jv(){for(var e,t=nr,n,o=1/0;t;)t._call?(o>t._time&&(o=t._time),e=t,t=t._next):(n=t._next,t._next=null,t=e?e._next=n:nr=n);Eo=e,ci(o)}function ci(e){if(!Nn){Mo&&(Mo=clearTimeout(Mo));var t=e-Vt;t>24?(e<1/0&&(Mo=setTimeout(Qd,Math.ceil(e-Oo.now()-ar)+1)),Po&&(Po=clearInterval(Po))):(Po||(or=Oo.now(),Po=setInterval(Kv,Zd)),Nn=1,ep(Qd))}}function Ne(e){return function(){return e}}function _t(e){return(e()-.5)*1e-6}function Xv(e){return e.x+e.vx}function Yv(e){return e.y+e.vy}function ap(e){var t,n,o,a=1,r=1;typeof e!="function"&&(e=Ne(e==null?1:+e));function s(){for(var d,u=t.length,m,f,p,v,$,g,y=0;y<r;++y)for(m=er(t,Xv,Yv).visitAfter(l),d=0;d<u;++d)f=t[d],$=n[f.index],g=$*$,p=f.x+f.vx,v=f.y+f.vy,m.visit(x);function x(E,T,j,ee,de){var te=E.data,ye=E.r,Y=$+ye;if(te){if(te.index>f.index){var C=p-te.x-te.vx,z=v-te.y-te.vy,q=C*C+z*z;q<Y*Y&&(C===0&&(C=_t(o),q+=C*C),z===0&&(z=_t(o),q+=z*z),q=(Y-(q=Math.sqrt(q)))/q*a,f.vx+=(C*=q)*(Y=(ye*=ye)/(g+ye)),f.vy+=(z*=q)*Y,te.vx-=C*(Y=1-Y),te.vy-=z*Y)}return}return T>p+Y||ee<p-Y||j>v+Y||de<v-Y}}function l(d){if(d.data)return d.r=n[d.data.index];for(var u=d.r=0;u<4;++u)d[u]&&d[u].r>d.r&&(d.r=d[u].r)}function c(){if(t){var d,u=t.length,m;for(n=new Array(u),d=0;d<u;++d)m=t[d],n[m.index]=+e(m,d,t)}}return s.initialize=function(d,u){t=d,o=u,c()},s.iterations=function(d){return arguments.length?(r=+d,s):r},s.strength=function(d){return arguments.length?(a=+d,s):a},s.radius=function(d){return arguments.length?(e=typeof d=="function"?d:Ne(+d),c(),s):e},s}function Qv(e){return e.index}function np(e,t){var n=e.get(t);if(!n)throw new Error("node not found: "+t);return n}function rp(e){var t=Qv,n=m,o,a=Ne(30),r,s,l,c,d,u=1;e==null&&(e=[]);function m(g){return 1/Math.min(l[g.source.index],l[g.target.index])}function f(g){for(var y=0,x=e.length;y<u;++y)for(var E=0,T,j,ee,de,te,ye,Y;E<x;++E)T=e[E],j=T.source,ee=T.target,de=ee.x+ee.vx-j.x-j.vx||_t(d),te=ee.y+ee.vy-j.y-j.vy||_t(d),ye=Math.sqrt(de*de+te*te),ye=(ye-r[E])/ye*g*o[E],de*=ye,te*=ye,ee.vx-=de*(Y=c[E]),ee.vy-=te*Y,j.vx+=de*(Y=1-Y),j.vy+=te*Y}function p(){if(s){var g,y=s.length,x=e.length,E=new Map(s.map((j,ee)=>[t(j,ee,s),j])),T;for(g=0,l=new Array(y);g<x;++g)T=e[g],T.index=g,typeof T.source!="object"&&(T.source=np(E,T.source)),typeof T.target!="object"&&(T.target=np(E,T.target)),l[T.source.index]=(l[T.source.index]||0)+1,l[T.target.index]=(l[T.target.index]||0)+1;for(g=0,c=new Array(x);g<x;++g)T=e[g],c[g]=l[T.source.index]/(l[T.source.index]+l[T.target.index]);o=new Array(x),v(),r=new Array(x),$()}}function v(){if(s)for(var g=0,y=e.length;g<y;++g)o[g]=+n(e[g],g,e)}function $(){if(s)for(var g=0,y=e.length;g<y;++g)r[g]=+a(e[g],g,e)}return f.initialize=function(g,y){s=g,d=y,p()},f.links=function(g){return arguments.length?(e=g,p(),f):e},f.id=function(g){return arguments.length?(t=g,f):t},f.iterations=function(g){return arguments.length?(u=+g,f):u},f.strength=function(g){return arguments.length?(n=typeof g=="function"?g:Ne(+g),v(),f):n},f.distance=function(g){return arguments.length?(a=typeof g=="function"?g:Ne(+g),$(),f):a},f}var Zv=1664525,eb=1013904223,op=4294967296;function tb(){let e=1;return()=>(e=(Zv*e+eb)%op)/op}function nb(e){return e.x}function ob(e){return e.y}var ab=10,rb=Math.PI*(3-Math.sqrt(5));function sp(e){var t,n=1,o=.001,a=1-Math.pow(o,1/300),r=0,s=.6,l=new Map,c=ui(m),d=ii("tick","end"),u=tb();e==null&&(e=[]);function m(){f(),d.call("tick",t),n<o&&(c.stop(),d.call("end",t))}function f($){var g,y=e.length,x;$===void 0&&($=1);for(var E=0;E<$;++E)for(n+=(r-n)*a,l.forEach(function(T){T(n)}),g=0;g<y;++g)x=e[g],x.fx==null?x.x+=x.vx*=s:(x.x=x.fx,x.vx=0),x.fy==null?x.y+=x.vy*=s:(x.y=x.fy,x.vy=0);return t}function p(){for(var $=0,g=e.length,y;$<g;++$){if(y=e[$],y.index=$,y.fx!=null&&(y.x=y.fx),y.fy!=null&&(y.y=y.fy),isNaN(y.x)||isNaN(y.y)){var x=ab*Math.sqrt(.5+$),E=$*rb;y.x=x*Math.cos(E),y.y=x*Math.sin(E)}(isNaN(y.vx)||isNaN(y.vy))&&(y.vx=y.vy=0)}}function v($){return $.initialize&&$.initialize(e,u),$}return p(),t={tick:f,restart:function(){return c.restart(m),t},stop:function(){return c.stop(),t},nodes:function($){return arguments.length?(e=$,p(),l.forEach(v),t):e},alpha:function($){return arguments.length?(n=+$,t):n},alphaMin:function($){return arguments.length?(o=+$,t):o},alphaDecay:function($){return arguments.length?(a=+$,t):+a},alphaTarget:function($){return arguments.length?(r=+$,t):r},velocityDecay:function($){return arguments.length?(s=1-$,t):1-s},randomSource:function($){return arguments.length?(u=$,l.forEach(v),t):u},force:function($,g){return arguments.length>1?(g==null?l.delete($):l.set($,v(g)),t):l.get($)},find:function($,g,y){var x=0,E=e.length,T,j,ee,de,te;for(y==null?y=1/0:y*=y,x=0;x<E;++x)de=e[x],T=$-de.x,j=g-de.y,ee=T*T+j*j,ee<y&&(te=de,y=ee);return te},on:function($,g){return arguments.length>1?(d.on($,g),t):d.on($)}}}function ip(){var e,t,n,o,a=Ne(-30),r,s=1,l=1/0,c=.81;function d(p){var v,$=e.length,g=er(e,nb,ob).visitAfter(m);for(o=p,v=0;v<$;++v)t=e[v],g.visit(f)}function u(){if(e){var p,v=e.length,$;for(r=new Array(v),p=0;p<v;++p)$=e[p],r[$.index]=+a($,p,e)}}function m(p){var v=0,$,g,y=0,x,E,T;if(p.length){for(x=E=T=0;T<4;++T)($=p[T])&&(g=Math.abs($.value))&&(v+=$.value,y+=g,x+=g*$.x,E+=g*$.y);p.x=x/y,p.y=E/y}else{$=p,$.x=$.data.x,$.y=$.data.y;do v+=r[$.data.index];while($=$.next)}p.value=v}function f(p,v,$,g){if(!p.value)return!0;var y=p.x-t.x,x=p.y-t.y,E=g-v,T=y*y+x*x;if(E*E/c<T)return T<l&&(y===0&&(y=_t(n),T+=y*y),x===0&&(x=_t(n),T+=x*x),T<s&&(T=Math.sqrt(s*T)),t.vx+=y*p.value*o/T,t.vy+=x*p.value*o/T),!0;if(p.length||T>=l)return;(p.data!==t||p.next)&&(y===0&&(y=_t(n),T+=y*y),x===0&&(x=_t(n),T+=x*x),T<s&&(T=Math.sqrt(s*T)));do p.data!==t&&(E=r[p.data.index]*o/T,t.vx+=y*E,t.vy+=x*E);while(p=p.next)}return d.initialize=function(p,v){e=p,n=v,u()},d.strength=function(p){return arguments.length?(a=typeof p=="function"?p:Ne(+p),u(),d):a},d.distanceMin=function(p){return arguments.length?(s=p*p,d):Math.sqrt(s)},d.distanceMax=function(p){return arguments.length?(l=p*p,d):Math.sqrt(l)},d.theta=function(p){return arguments.length?(c=p*p,d):Math.sqrt(c)},d}function lp(e){var t=Ne(.1),n,o,a;typeof e!="function"&&(e=Ne(e==null?0:+e));function r(l){for(var c=0,d=n.length,u;c<d;++c)u=n[c],u.vx+=(a[c]-u.x)*o[c]*l}function s(){if(n){var l,c=n.length;for(o=new Array(c),a=new Array(c),l=0;l<c;++l)o[l]=isNaN(a[l]=+e(n[l],l,n))?0:+t(n[l],l,n)}}return r.initialize=function(l){n=l,s()},r.strength=function(l){return arguments.length?(t=typeof l=="function"?l:Ne(+l),s(),r):t},r.x=function(l){return arguments.length?(e=typeof l=="function"?l:Ne(+l),s(),r):e},r}function cp(e){var t=Ne(.1),n,o,a;typeof e!="function"&&(e=Ne(e==null?0:+e));function r(l){for(var c=0,d=n.length,u;c<d;++c)u=n[c],u.vy+=(a[c]-u.y)*o[c]*l}function s(){if(n){var l,c=n.length;for(o=new Array(c),a=new Array(c),l=0;l<c;++l)o[l]=isNaN(a[l]=+e(n[l],l,n))?0:+t(n[l],l,n)}}return r.initialize=function(l){n=l,s()},r.strength=function(l){return arguments.length?(t=typeof l=="function"?l:Ne(+l),s(),r):t},r.y=function(l){return arguments.length?(e=typeof l=="function"?l:Ne(+l),s(),r):e},r}var sb=.01;function ib(){let e=70,t=rp([]).distance(()=>e),n=ip().distanceMax(600).theta(1),[o,a]=[lp(),cp()],r=ap(14),s=t.strength(),l=sp([]).stop().alphaDecay(.03).velocityDecay(.45).force("links",t).force("charge",n).force("collide",r).force("x",o).force("y",a),c=0;function d(u){let m=ro(u),f=60*Math.sqrt(u.nodes.size)+80,p=new Map;m.forEach(([,$],g)=>{let y=2*Math.PI*g/m.length-Math.PI;for(let x of $)p.set(x,{x:1.5*f*Math.cos(y),y:f*Math.sin(y)})});let v=m.length>0;t.strength(v?.02:s),o.x($=>p.get($)?.x??0).strength(v?.2:.035),a.y($=>p.get($)?.y??0).strength(v?.2:.06),r.radius(u.nodes.size>60?14:44)}return{set(u,m){e=60+130*Math.min(1,6/(u.nodes.size+1)),n.strength(-2.2*e),l.nodes([...u.nodes.values()]),d(u),t.links([...u.links.values()].filter(f=>!f.goneAt)),c=Math.max(c,m?1:.25)},warm(u){c=Math.max(c,u)},tick(){return c<=sb?!1:(l.alpha(c).tick(),c=l.alpha(),!0)},find:(u,m,f)=>l.find(u,m,f)}}var up=.1,lb=4,dp=6,cb=250,ub=50,db=.028,pp=(e,t,n)=>Math.min(n,Math.max(t,e));function fp(e,t,n){let o=e.getContext("2d"),a=ib(),r=matchMedia("(prefers-reduced-motion: reduce)"),s={graph:t,view:{x:0,y:0,k:1},ratio:1,width:1,height:1,focus:null,selected:null,hovered:null,groups:[],byWeight:[],colors:Ys(e),font:"12px system-ui, sans-serif",inBits:!1,phase:0,isMoving:!1},l=0,c=!0,d=!1,u=!0,m=0,f=null,p=()=>{l||(l=requestAnimationFrame(v))};function v(){l=0;let C=!d&&a.tick();c&&$(C?.2:1),s.phase=performance.now()*db%xd,Zs(o,s),e.dataset.moving=String(C),C?p():s.isMoving&&!d&&!r.matches&&!m&&(m=setTimeout(()=>{m=0,p()},ub))}function $(C){let[z,q,le,at]=[1/0,-1/0,1/0,-1/0];for(let{x:ki,y:Ti}of t.nodes.values())z=Math.min(z,ki),q=Math.max(q,ki),le=Math.min(le,Ti),at=Math.max(at,Ti);if(z>q)return;let{width:mr,height:xi,view:Kt}=s,_i=ro(t).length?150:80,Gp=Math.min(_i+100,.45*mr),hr=pp(Math.min((mr-Gp)/(q-z+1),(xi-_i)/(at-le+1)),up,1.4);Kt.k+=(hr-Kt.k)*C,Kt.x+=(mr/2-hr*(z+q)/2-Kt.x)*C,Kt.y+=(xi/2-hr*(le+at)/2-Kt.y)*C}function g(C,z,q){let{view:le}=s,at=pp(le.k*q,up,lb);le.x=C-(C-le.x)*at/le.k,le.y=z-(z-le.y)*at/le.k,le.k=at,c=!1,p()}let y=({offsetX:C,offsetY:z})=>({x:(C-s.view.x)/s.view.k,y:(z-s.view.y)/s.view.k});function x(C){let{x:z,y:q}=y(C),le=a.find(z,q,14+dp/s.view.k);return le&&Math.hypot(le.x-z,le.y-q)<=le.radius+dp/s.view.k?le:null}function E(C,z){e.classList.toggle("over-node",C!==null),C!==s.hovered&&(s.hovered=C,Qa(s),p()),n.hover(C,z.offsetX,z.offsetY)}function T(C){if(!f)return;let z=Math.hypot(C.offsetX-f.fromX,C.offsetY-f.fromY);if(!(!f.isMoved&&z<4)){if(f.isMoved=!0,f.node){let{x:q,y:le}=y(C);Object.assign(f.node,d?{x:q,y:le}:{fx:q,fy:le}),a.warm(.2)}else s.view.x=f.viewX+C.offsetX-f.fromX,s.view.y=f.viewY+C.offsetY-f.fromY;c=!1,p()}}let j={pointermove(C){f?T(C):E(x(C),C)},pointerdown(C){C.button===0&&(f={node:x(C),fromX:C.offsetX,fromY:C.offsetY,viewX:s.view.x,viewY:s.view.y,isMoved:!1},C.pointerType!=="touch"&&e.setPointerCapture(C.pointerId))},pointerup(){f&&(f.isMoved||n.select(f.node),ee())},pointercancel:()=>ee(),pointerleave(C){E(null,C)},wheel(C){C.ctrlKey&&(C.preventDefault(),g(C.offsetX,C.offsetY,Math.exp(-C.deltaY/300)))}};function ee(){f?.node&&(delete f.node.fx,delete f.node.fy),f=null}function de(){s.ratio=Math.min(2,devicePixelRatio||1),s.width=e.clientWidth,s.height=e.clientHeight,e.width=Math.round(s.width*s.ratio),e.height=Math.round(s.height*s.ratio),c&&$(1),Zs(o,s)}function te(){let C=performance.now()+(r.matches?4:1)*cb;for(;performance.now()<C&&a.tick(););$(1)}let ye=new AbortController;for(let[C,z]of Object.entries(j))e.addEventListener(C,z,{passive:!1,signal:ye.signal});let Y=new ResizeObserver(de);return Y.observe(e),{read(C){if(wd(t),C){let z=u&&t.nodes.size>0;a.set(t,z),z&&te(),u=t.nodes.size===0,t.nodes.has(s.selected?.id??"")||(s.selected=null)}kd(s),p()},setBits(C){s.inBits=C,p()},setStill(C){d=C,p()},setFocus(C,z){s.selected=C,s.focus=z,Qa(s),p()},recolor(){s.colors=Ys(e),p()},zoom:C=>g(s.width/2,s.height/2,C),fit(){c=!0,$(1),p()},close(){cancelAnimationFrame(l),clearTimeout(m),Y.disconnect(),ye.abort()}}}var rr={self:"This machine",connected:"Connected",reachable:"Reachable",lost:"Lost"};function pb({at:e}){let{node:t,x:n,y:o}=e,a=t.links.map(r=>r.data.rtt_ms).filter(r=>r!=null);return i`
<div class="tip" aria-hidden="true" style=${{left:`${n+14}px`,top:`${o+14}px`}}>
<strong>${ot(t)}</strong>
<span>${rr[ft(t)]??ft(t)} · ${Z(t.degree,"link")}</span>
${t.data.free!=null&&i`<span>${P(t.data.free)} free, disk ${Math.round(100*yn(t))} % full</span>`}
${a.length>0&&i`<span>nearest ${ke(Math.min(...a))}</span>`}
${t.data.uptime_s!=null&&i`<span>up for ${we(t.data.uptime_s)}</span>`}
</div>`}var fb=()=>i`
<div class="legend">
<ul aria-label="Machines">
<li><span class="node-mark ring"></span>how full the disk is</li>
${Object.entries(rr).map(([e,t])=>i`
<li key=${e}><span class=${`node-mark ${e}`}></span>${t}</li>`)}
</ul>
<ul aria-label="Links">
<li><span class="swatch moving"></span>data on its way</li>
${Object.entries($c).map(([e,t])=>i`
<li key=${e} title=${t}><span class=${`swatch ${e}`}></span>${e}</li>`)}
</ul>
</div>`;function mb(e,t){return t?new Set(lo.value.filter(n=>co(n,t))):e?new Set([e,...e.links.map(n=>ao(n,e))]):null}function hb(){let e=lo.value,t=n=>e.filter(o=>ft(o)===n).length;return`${Z(e.length,"machine")}, ${Z(Me.links.size,"link")}; ${t("connected")} connected to this one, ${t("lost")} lost. The table below has the same data.`}function gb(e,t,n,o){S(()=>{if(!e.current)return;let a=fp(e.current,Me,{select:o,hover:(s,l,c)=>n(s&&{node:s,x:l,y:c})});t.current=a,a.read(!0);let r=matchMedia("(prefers-color-scheme: dark)");return r.addEventListener("change",a.recolor),()=>{r.removeEventListener("change",a.recolor),a.close()}},[])}function $b({view:e}){let t=(n,o,a)=>i`
<button type="button" class="button small square" aria-label=${o}
title=${o} onClick=${a}><${se} name=${n} /></button>`;return i`
<div class="card-head">
<h2 id="topology-title">Machines</h2>
<span class="spring"></span>
<label class="offscreen" for="topology-search">Search machines</label>
<input id="topology-search" class="search" type="search" autocomplete="off"
placeholder="Name or id" value=${wa.value}
onInput=${B(n=>{wa.value=n})} />
<span class="tool-group">
${t("minus","Zoom out",()=>e.current?.zoom(1/1.4))}
${t("plus","Zoom in",()=>e.current?.zoom(1.4))}
${t("fit","Fit the picture",()=>e.current?.fit())}
</span>
<button type="button" class="button small" aria-pressed=${String(Je.value)}
title="The picture stands still"
onClick=${()=>Lc(!Je.value)}>
${Je.value?"Go on":"Pause"}</button>
</div>`}function mp({selected:e,onSelect:t}){let n=xe(null),o=xe(null),a=xe(io.value),[r,s]=M(null),l=zt.value;return gb(n,o,s,t),S(()=>{o.current?.read(a.current!==io.value),a.current=io.value},[We.value]),S(()=>o.current?.setFocus(e,mb(e,l)),[e,l,We.value]),S(()=>o.current?.setStill(Je.value),[Je.value]),S(()=>o.current?.setBits(X.value==="bits"),[X.value]),S(()=>o.current?.recolor(),[rn.value]),i`
<${$b} view=${o} />
<div class="picture">
<canvas ref=${n} role="img" aria-label=${hb()}></canvas>
${r&&Me.nodes.has(r.node.id)&&i`<${pb} at=${r} />`}
${Je.value&&i`<span class="pill picture-note">Paused${ya.value?` at ${new Date(ya.value).toLocaleTimeString()}`:""}</span>`}
</div>
<${fb} />`}var di=e=>Ge("machines",e?.id),sr=(e,t)=>e==null?"not told":t(e),vb=({of:e,isPeer:t})=>i`
<dl class="facts tight">
${!t&&i`
<${k} name="Id"><${je} text=${e.id} what="Node id" /></${k}>`}
<${k} name="Version">${_(e.data.version)||"not told"}</${k}>
<${k} name="Up for">${sr(e.data.uptime_s,we)}</${k}>
<${k} name="Files">${sr(e.data.blobs,fe)}</${k}>
<${k} name="Holds"><span title=${W(e.data.bytes)}>${sr(e.data.bytes,P)}</span></${k}>
<${k} name="Free"><span title=${W(e.data.free)}>${sr(e.data.free,P)}</span></${k}>
${e.data.site&&i`<${k} name="Site">${_(e.data.site)}</${k}>`}
</dl>`,bb=({of:e})=>i`
<div class="card-head"><h2 class="file-name">${ot(e)}</h2>
<span class="state">${rr[ft(e)]??ft(e)}</span></div>
${e.data.state==="self"&&i`<div class="action-row">
<a class="button small" href=${R("node")}>More about this machine</a></div>`}`;function yb(){S(Nl,[O.value.id]);let{id:e}=O.value,t=Me.nodes.get(e),n=e!==V.value?.id&&(!t||(Be.value??[]).some(o=>o.id===e));return i`
<${Sn} label="The chosen machine" closeHref=${R("machines")}>
<div class="details" data-id=${e}>
${n?i`<${Hd} />`:t&&i`<${bb} of=${t} />`}
${t&&i`<${vb} of=${t} isPeer=${n} />`}
${t&&t.links.length>0&&i`
<section><h3>Links</h3>
<${Sd} node=${t} at=${We.value} onSelect=${di} /></section>`}
</div>
</${Sn}>`}function wb(){let[e,t]=M("machines");S(Al,[]);let n=(o,a)=>i`
<button type="button" class="button small" aria-pressed=${String(o===e)}
onClick=${()=>t(o)}>${a}</button>`;return i`
<section class="card table-card" aria-label="Table of the machines">
<div class="card-head">
<div class="segments" role="group" aria-label="Rows of the table">
${n("machines","Machines")}
${n("links",`Links (${xa.value.length})`)}
${n("discovery","How they are found")}
</div>
<span class="spring"></span>
${e==="machines"&&i`<${Wd} />`}
<${I} text=${L("GET",{machines:h.peers(),links:h.topology(),discovery:h.discovery()}[e])} what="Curl command" label="curl" />
</div>
${e==="machines"&&i`<${Vd} /><${Kd} />`}
${e==="links"&&i`<${Cd} onSelect=${di} />`}
${e==="discovery"&&i`<${gd} />`}
</section>`}function hp(){S(Dc,[]),S(qe,[]);let e=Me.nodes.get(O.value.id)??null;return i`
<main class="page machines-page" id="main" tabindex="-1">
${so.value&&i`
<${F} problem=${so.value}
doing="Reading the topology:" onRetry=${$s} />`}
${lo.value.length>0&&i`
<section class="card picture-card" aria-labelledby="topology-title">
<${mp} selected=${e} onSelect=${di} />
</section>`}
<${wb} />
${O.value.id&&i`<${yb} key=${A(O.value.id)} />`}
</main>`}var xb=.95,_b=36e5,pi=3;function No(e){let t=e.used-e.by.cache.bytes,n=t+e.free;return{kept:t,room:n,isFull:t>xb*n}}var kb={not_found:"no machine has it",timeout:"no machine that has it answered",unreachable:"no machine that has it could be reached",no_space:"the disk is full",mismatch:"the bytes that came were wrong"},gp=100;function Ao(e){let t=kb[e?.code??""]??_(e?.detail).split(";")[0];return t.length>gp?`${t.slice(0,gp)}…`:t||"no reason was given"}function Tb(e){let t=e.slice(0,pi).map(_);return e.length>pi&&t.push(`${e.length-pi} more`),t.length<2?t.join(""):`${t.slice(0,-1).join(", ")} and ${t.at(-1)}`}function Sb({node:e}){return e.p2p_state==="failed"?[{tone:"bad",text:`This machine cannot reach others: ${_(e.p2p?.error)||"its p2p engine failed"}.`,action:"See why",href:"#/node"}]:e.p2p_state==="stopped"?[{tone:"warn",text:"P2p is stopped: no machine can reach this one.",action:"Start p2p",run:"startP2p"}]:[]}var $p=/^(localhost$|127\.|\[::1\])/,Cb=({node:e,host:t})=>e.http_protected===!1&&!$p.test(t)&&e.http_listening.some(n=>!$p.test(n))?[{tone:"warn",text:"There is no password: whoever opens this page may do everything.",action:"See how to set one",href:"#/node"}]:[],vp=({parts:e},t)=>(e??[]).filter(n=>n.state===t&&n.name!=="p2p").map(n=>({tone:t==="failed"?"bad":"warn",text:`${n.name}: ${_(n.text)}`,action:"See why",href:"#/node"}));function Pb({storage:e}){return!e||!No(e).isFull?[]:[{tone:"warn",text:`Almost full: ${P(e.free)} free.`,action:"See the files",href:"#/files"}]}function Mb({machines:e}){let t=(e??[]).filter(o=>!o.connected&&!o.self);return t.length?[{tone:"warn",text:`${Tb(t.map(o=>o.name||o.id.slice(0,10)))} ${t.length===1?"does":"do"} not answer.`,action:"See the machines",href:t.length===1?`#/machines/${t[0].id}`:"#/machines"}]:[]}function Eb({transfers:e,now:t}){let n=e??[],o=n.filter(a=>a.state==="failed"&&a.ended&&t-Date.parse(a.ended)<_b&&!n.some(r=>r.hash===a.hash&&r.created>a.created));return o.length?[{tone:"warn",action:"See the transfers",href:"#/transfers/failed",text:o.length===1?`${G(o[0])} did not arrive: ${Ao(o[0].error)}.`:`${o.length} transfers failed within the last hour.`}]:[]}var bp=e=>[...Sb(e),...Cb(e),...vp(e,"failed"),...Pb(e),...Mb(e),...Eb(e),...vp(e,"degraded")];function yp({machines:e,transfers:t,storage:n}){let o=(t??[]).filter(a=>a.state==="running").length;return[e&&Z(e.length,"machine"),o>0&&Z(o,"transfer"),n&&`${P(n.free)} free`].filter(Boolean).join(", ")}var fi=b(null),ir=b(null);async function mi(){try{fi.value=(await w("GET",h.config())).items,ir.value=null}catch(e){ir.value=N(e)}}var Ob={default:"by default",cluster:"from the cluster",file:"from the file",env:"from the environment",flag:"by a flag"},Nb=/^(data_dir|(node|cluster|http|p2p|discovery|access)\.)/,Ab=e=>V.value?.cluster?.state==="member"&&!Nb.test(e.name)&&(e.source==="default"||e.source==="cluster"),Db=1e3;async function Lb({name:e,text:t,next:n,help:o,default:a}){let r=await ae({title:e,confirm:"Change",body:i`
<p>${o}</p>
<div class="field"><label for="setting">Value</label>
<input id="setting" type="text" name="value" autocomplete="off" placeholder=${a}
value=${n??t} /></div>
<div class="field"><label for="setting-at">Where</label>
<select id="setting-at" name="at"><option value="">this machine</option>
<option value="all">all machines of the cluster</option></select></div>`});if(!r)return;let s=r.at?null:`id=${V.value?.id}`;try{let l=await w("PATCH",h.sharedSettings(),{label:s,values:{[e]:r.value.trim()||null}});H(`${e} ${l.at_start.length?"changes when firnd starts again":"is changed"}`),setTimeout(mi,Db)}catch(l){U(l,e)}}var zb=({of:e})=>i`
<tr class=${e.source==="default"?"":"is-set"}>
<th scope="row"><code>${e.name}</code><span class="sub muted">${e.help}</span></th>
<td><code class="wrap">${_(e.text)||"–"}</code>${e.next&&i`
<span class="sub muted">${e.next} after a restart</span>`}${Ab(e)&&i`
${" "}<button type="button" class="button small" aria-label=${`Change ${e.name}`}
onClick=${()=>Lb(e)}>Change</button>`}</td>
<td class="second muted">${Ob[e.source]}${e.where&&i`<br />${_(e.where)}`}</td>
</tr>`;function wp(){let[e,t]=M(""),[n,o]=M(!1);S(()=>{mi()},[]);let a=e.trim().toLowerCase(),r=(fi.value??[]).filter(s=>(n||a||s.source!=="default")&&`${s.name} ${s.help}`.toLowerCase().includes(a));return i`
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
${ir.value&&i`<${F} problem=${ir.value}
doing="Reading the settings:" onRetry=${mi} />`}
${r.length>0?i`
<table class="table settings">
<caption class="offscreen">Settings</caption>
<thead><tr><th scope="col">Setting</th><th scope="col">Value</th>
<th scope="col" class="second">Origin</th></tr></thead>
<tbody>${r.map(s=>i`<${zb} key=${s.name} of=${s} />`)}</tbody>
</table>`:fi.value&&i`
<p class="muted">${a?"No setting is like that.":"All settings have their defaults. “All” shows them."}</p>`}
</section>`}var Fb=({n:e})=>i`
<dl class="facts">
<${k} name="Id"><${je} text=${e.id} what="Node id" /></${k}>
<${k} name="Ticket"><${je} text=${e.ticket} what="Node ticket" /></${k}>
${e.endpoint_ticket&&i`
<${k} name="Ticket for iroh 1.x">
<${je} text=${e.endpoint_ticket} what="Endpoint ticket" /></${k}>`}
<${k} name="Addresses">
${e.addresses.length?i`
<ul class="plain-list">
${e.addresses.map(t=>i`<li><code>${t}</code></li>`)}
</ul>`:i`<span class="muted">none that others can reach</span>`}</${k}>
<${k} name="Up for">${we(xc())}</${k}>
<${k} name="Version">${e.version}</${k}>
<${k} name="Data"><code class="wrap">${e.data_dir}</code></${k}>
</dl>`;function Rb(){let e=V.value;return i`
<section class="card node-card" aria-labelledby="node-title">
<div class="card-head">
<h2 id="node-title">This machine</h2>
<span class="spring"></span>
<${I} text=${L("GET",h.node())} what="Curl command"
label="curl" />
</div>
${Ie.value&&!e&&i`
<${F} problem=${Ie.value} doing="Reading the node:"
onRetry=${ct} />`}
${e&&i`<${Fb} n=${e} />`}
${!e&&!Ie.value&&i`<p class="muted">Reading…</p>`}
</section>`}var Bb={running:["good","Running"],stopped:["","Stopped"],failed:["bad","Failed"],disabled:["","Switched off"],unknown:["","Unknown"]},Ib=e=>ae({title:"Stop the p2p engine?",confirm:"Stop p2p",danger:!0,body:i`<p>${Z(e,"connection")} and all running transfers are stopped.
Blobs stay, and this page continues to work. A restart of firnd starts the engine
again.</p>`});function jb({state:e}){let[t,n]=M(!1),o=e==="running";return e==="disabled"?i`<span class="muted">by the setting p2p.enabled</span>`:i`
<button type="button" class="button small" disabled=${t} onClick=${async()=>{if(!(o&&!await Ib(V.value?.peers?.connected??0))){n(!0);try{await ba(!o),H(o?"p2p is stopped":"p2p is running")}catch(r){U(r,o?"Stopping p2p":"Starting p2p")}n(!1)}}}>
${t?"Wait…":o?"Stop p2p":"Start p2p"}</button>`}var Hb=({part:e})=>i`
<li class="part" data-name=${e.name}>
<span class=${`state ${e.state==="failed"?"bad":"warn"}`}>
${e.state==="failed"?"Failed":"Degraded"}</span>
<span><strong>${e.name}</strong>: ${_(e.text)}</span>
</li>`;function Ub(){if(ge.value)return null;if(oo.value)return i`<${F} problem=${oo.value}
doing="Checking the parts:" />`;if(!vn.value)return i`<p class="muted">Checking…</p>`;let e=vn.value.filter(t=>t.state!=="well");return e.length?i`<ul class="parts" aria-label="Parts that are not well">
${e.map(t=>i`<${Hb} key=${t.name} part=${t} />`)}</ul>`:i`<p><span class="state good">All parts are well</span></p>`}var Gb=({n:e})=>{let t=[...e.p2p?.not_bound??[],...e.http_not_bound??[]];return t.length>0&&i`
<ul class="parts" aria-label="Addresses that could not be bound">
${t.map(n=>i`<li class="part" key=${n}>
<span class="state warn">Not bound</span><span>${_(n)}</span></li>`)}</ul>`},qb=({n:e})=>e.cluster?.state==="none"&&e.p2p_state==="running"&&i`
<p><span class="state warn">No cluster</span> Any node on the local network may write the
shared documents. <code>firn cluster new</code> makes a cluster of your machines.</p>`,Wb=({n:e})=>e.http_protected===!1&&i`
<p><span class="state warn">No password</span> Whoever reaches this page may do everything.
${" "}<code>sudo firn passwd</code> sets one.</p>`;function Vb(){S(va,[]),S(ga,[]);let e=V.value;if(!e)return null;let t=ge.value?"unknown":e.p2p_state,[n,o]=Bb[t]??["",t];return i`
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
${!ge.value&&i`<${jb} state=${e.p2p_state} />`}</span></${k}>
${e.peers&&i`
<${k} name="Peers"><a href=${R("machines")}>
<strong class="num">${e.peers.connected}</strong> connected</a>
<span class="muted"> of ${e.peers.known} known</span></${k}>`}
</dl>
${e.p2p?.error&&i`<p class="transfer-error">${_(e.p2p.error)}</p>`}
<${Ub} />
<${Gb} n=${e} />
<${qb} n=${e} />
<${Wb} n=${e} />
</section>`}function Kb(){S(bn,[]);let e=ut.value;if(!e)return null;let t=e.by.cache.bytes,{kept:n,room:o,isFull:a}=No(e);return i`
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
</section>`}var xp=()=>i`
<main class="page node-page" id="main" tabindex="-1">
<${Rb} />
<div class="side"><${Vb} /><${Kb} /></div>
<${wp} />
</main>`;var Do=e=>e?Date.parse(e):0;function Jb(e){let t=e.state==="completed",n=t&&e.size?`, ${P(e.size)}`:"";return{key:e.id,at:Do(e.ended),tone:t?"good":"bad",who:G(e),text:t?`arrived${n}`:`did not arrive: ${Ao(e.error)}`,href:t?`#/files/${e.hash}`:"#/transfers/failed"}}var Xb=(e,t)=>({key:e.id,at:Do(e.ended),tone:"",who:_(t(e.peer))||A(e.peer),text:`took ${G(e)}`,href:`#/machines/${e.peer}`});function Yb(e){let t=e.state==="connected",n=Math.max(...e.addresses.map(o=>Do(o.last_ok)),0);return{key:e.id,at:!t&&n||Do(e.since),tone:t?"":"bad",who:_(e.name)||A(e.id),text:t?"connected":"is gone",href:`#/machines/${e.id}`}}var Qb=e=>({key:e.hash,at:Do(e.added),tone:"",who:G(e),text:"was added",href:`#/files/${e.hash}`}),Zb=[["was added","and another were added","and others were added"],["connected","and another connected","and others connected"]],ey=6e5;function ty(e,t){let n=e.at(-1),o=Zb.find(([r])=>r===t.text)??[],a=o.indexOf(n?.text??"");return!n||a<0||n.at-t.at>ey?[...e,t]:[...e.slice(0,-1),{...n,text:o[a+1]??o[a]}]}function _p({transfers:e,uploads:t,peers:n,blobs:o,nameOf:a},r){let s=e.filter(u=>u.state==="completed"||u.state==="failed"),l=new Set(e.map(u=>u.hash)),c=[...s.filter(u=>u.state==="failed"||u.bytes_fetched>0).map(Jb),...t.filter(u=>u.state==="completed"&&u.name).map(u=>Xb(u,a)),...n.filter(u=>u.version&&(u.state!=="connecting"||u.last_error)).map(Yb),...o.filter(u=>u.state==="complete"&&!l.has(u.hash)).map(Qb)].filter(u=>u.at>0).sort((u,m)=>m.at-u.at),d=new Set;return c.filter(({who:u,text:m})=>{let f=`${u} ${m}`;return!d.has(f)&&d.add(f)}).reduce(ty,[]).slice(0,r)}var Lo=600,kt=120;function kp(e,t){let n=Lo/Math.max(1,e.length-1),o=!1;return e.map((a,r)=>{let s=o;if(o=a!=null,a==null)return"";let l=kt-1-a/t*(kt-4);return`${s?"L":"M"}${(r*n).toFixed(1)} ${l.toFixed(1)}`}).join("")}function ny(e,t){let n=t?125:1024,o=t?1/8:1;for(;e/o>=n*(t?8:1);)o*=t?1e3:1024;return([1,2,5,10,20,50,100,200,500,1e3,2e3].find(r=>r*o>=e)??2e3)*o}var Tp=e=>Math.max(0,...e.map(t=>t??0));function lr({received:e,sent:t,span:n,limit:o=0,isSmall:a}){let r=X.value==="bits",s=u=>Ue(u,r),l=Math.max(Tp(e),Tp(t)),c=ny(Math.max(l,o&&o<3*l?o:0,1e3),r),d=o>0&&o<=c?kt-1-o/c*(kt-4):-1;return i`
<figure class=${`traffic ${a?"is-small":""}`}>
<svg viewBox=${`0 0 ${Lo} ${kt}`} preserveAspectRatio="none" role="img"
aria-label=${`In and out of ${n}: ${s(e.at(-1))} in, ${s(t.at(-1))} out now, ${s(l)} at most`}>
${!a&&[.5,1].map(u=>i`
<path class="traffic-line" d=${`M0 ${kt-1-u*(kt-4)}H${Lo}`} />`)}
<path class="traffic-base" d=${`M0 ${kt-1}H${Lo}`} />
${d>=0&&i`<path class="traffic-limit" d=${`M0 ${d}H${Lo}`} />`}
<path class="traffic-out" d=${kp(t,c)} />
<path class="traffic-in" d=${kp(e,c)} />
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
</figure>`}function zo(e,t,n){let o=e[t].slice(-n).map(a=>a==null?null:a/e.step_s);return[...Array(Math.max(0,n-o.length)).fill(null),...o]}var Tt=({name:e,href:t,id:n,children:o})=>i`
<section class=${`card tile ${n}-tile`} aria-labelledby=${`tile-${n}`}>
<h2 id=${`tile-${n}`}><a href=${t}>${e}</a></h2>
${o??i`<p class="muted">Reading…</p>`}
</section>`;function oy(){let e=ut.value,{kept:t,room:n,isFull:o}=e?No(e):{kept:0,room:0,isFull:!1};return i`
<${Tt} name="Storage" href=${R("files")} id="storage">${e&&i`
<p class="figure"><strong class="num" title=${W(e.free)}>${P(e.free)}</strong> free</p>
<progress class=${`bar ${o?"bad":""}`} max="100" value=${100*t/(n||1)}
aria-label="Storage in use" />
<p class="muted">${P(t)} of ${P(n)}${e.quota>0&&", by the quota"}</p>`}
</${Tt}>`}function ay(){S(_a,[]);let e=wn.value,t=X.value==="bits",n=r=>e?zo(e.seconds,r,120):[],[o,a]=[n("in"),n("out")];return i`
<${Tt} name="Network now" href=${R("transfers")} id="network">${e&&i`
<p class="figure"><span title="Received">↓ <strong class="num">${De(o.at(-1)??0,t)}</strong></span>${" "}
<span title="Sent">↑ <strong class="num">${De(a.at(-1)??0,t)}</strong></span></p>
<${lr} received=${o} sent=${a} span="the last 2 minutes" isSmall />`}
</${Tt}>`}var ry=60;function sy(){let e=Lt.value,t=(e??[]).filter(n=>!n.connected).length;return i`
<${Tt} name="Machines" href=${R("machines")} id="machines">${e&&i`
<p class="figure"><strong class="num">${e.length}</strong> ${e.length===1?"machine":"machines"}</p>
<ul class="dots" aria-label="Machines">${e.slice(0,ry).map(n=>i`
<li key=${n.id}><a class=${`machine-dot ${n.self?"self":n.connected?"":"gone"}`}
href=${R("machines",n.id)}
title=${`${_(n.name)||A(n.id)}${n.connected?"":": no answer"}`}>
<span class="offscreen">${_(n.name)||A(n.id)}</span></a></li>`)}</ul>
<p class="muted">${ge.value?"not known now":e.length===1?"no other one yet":t?`${Z(t,"does","do")} not answer`:"all connected"}</p>`}
</${Tt}>`}function iy(){let e=tt(["running"]),t=e.reduce((o,a)=>o+a.rate_bps,0),n=e.reduce((o,a)=>o+(a.size??0)-a.bytes_done,0);return t>0&&n>0?n/t:null}function ly(){let e=tt(["running"]).length,t=tt(["queued","paused"]).length,n=iy();return i`
<${Tt} name="Transfers" href=${R("transfers")} id="transfers">${Se.value&&i`
<p class="figure"><strong class="num">${e}</strong> running</p>
<p class="muted">${t>0&&`${Z(t,"waits","wait")}`}${t>0&&n!=null&&", "}${n!=null&&`${we(n)} left`}${!t&&n==null&&(e?"just begun":"nothing is on its way")}</p>`}
</${Tt}>`}var Sp=()=>i`
<div class="tiles"><${oy} /><${ay} /><${sy} /><${ly} /></div>`;var cy=["low","normal","high","critical"];async function ur(e,t,n){try{return await Gc(e.id,t),!0}catch(o){return U(o,n),!1}}async function Ep(e){try{await w("DELETE",h.transfer(e.id))}catch(t){U(t,"Cancelling")}}var uy=32;async function Op(e){let{hash:t,format:n,tag:o,keep:a,priority:r,max_bps:s,base:l}=e,c=e.sources.slice(0,uy).map(u=>u.peer),d=Object.entries({tag:o,keep:a,base:l}).filter(([,u])=>u);try{Ft(await w("POST",h.transfers(),{hash:t,format:n,priority:r,max_bps:s,peers:c,...Object.fromEntries(d)})),Ge("transfers")}catch(u){U(u,"Trying again")}}var Np=e=>$e(e)&&e.state!=="completed",An=(e,t,n)=>ur(e,{state:t},n),cr=(e,t)=>ur(e,{position:t},"Changing the order");async function dy(e){let t=await ae({title:"Limit this transfer",confirm:"Set limit",body:i`
<p>The highest speed of <strong>${G(e)}</strong>, also while the
limits of the node allow more. ${wt}</p>
<${bt} id="cap" name="cap" label="At most"
value=${qt(e.max_bps,X.value==="bits")} />`});if(!t)return;let n=nt(t.cap);n==null?U({message:"this is no speed",hint:wt},t.cap):await ur(e,{max_bps:n},"Limiting the transfer")&&H(n?`${G(e)}: at most ${qt(n)}`:`${G(e)}: no limit of its own`)}function py({t:e}){let t=e.state==="paused";return i`
<button type="button" class="button small"
aria-label=${`${t?"Resume":"Pause"} the transfer of ${G(e)}`}
onClick=${()=>t?An(e,"running","Resuming"):An(e,"paused","Pausing")}>${t?"Resume":"Pause"}</button>`}var $i=({value:e,label:t,id:n,onChange:o,className:a="narrow"})=>i`
<select id=${n} class=${a} aria-label=${t} value=${e}
onChange=${B(r=>o(r))}>
${cy.map(r=>i`
<option key=${r} value=${r} selected=${r===e}>${r}</option>`)}
</select>`;function fy({t:e}){let t=n=>ur(e,{priority:n},"Changing the priority");return i`
<${$i} value=${e.priority} onChange=${t}
label=${`Priority of ${G(e)}`} />`}function my(e){let{position:t}=e;if(e.state!=="queued"||!t)return[];let n={label:"One place down",run:()=>cr(e,t+1)};return t===1?[n]:[{label:"First in the queue",run:()=>cr(e,1)},{label:"One place up",run:()=>cr(e,t-1)},n]}var hy=e=>e.next_attempt?[{label:"Try again now",run:()=>An(e,"running","Trying again")}]:[],gy=e=>[...$e(e)?[]:[e.state==="paused"?{label:"Resume",run:()=>An(e,"running","Resuming")}:{label:"Pause",run:()=>An(e,"paused","Pausing")},...hy(e),{label:"Limit the speed…",run:()=>dy(e)},...my(e)],...Np(e)?[{label:"Try again",run:()=>Op(e)}]:[],{label:"Copy hash",run:()=>ce(e.hash,"Hash")},...sn.value==="hidden"?[]:[{label:"Copy curl: watch",run:()=>ce(L("GET",`${h.transfer(e.id)}/events`).replace("curl ","curl -N "),"Curl command")}],...$e(e)?[]:[{label:"Cancel",danger:!0,run:()=>Ep(e)}]];function dr(){let e=tt(["running","queued"]),t=e.length>0,n=t?e:tt(["paused"]),o=()=>n.forEach(a=>An(a,t?"paused":"running",t?"Pausing":"Resuming"));return n.length>0&&i`
<button type="button" class="button small" onClick=${o}>
${t?"Pause all":"Resume all"}</button>`}var $y={idle:"Not asked yet",connecting:"Connecting",active:"Sending",done:"Done",failed:"Dropped"},vy={active:"busy",done:"good",failed:"bad"};function by({source:e,all:t}){let n=_(Te(e.peer))||A(e.peer),o=t>0?st(e.bytes,t):0,a=e.state==="active"&&e.rate_bps>0;return i`
<li class="transfer-source" data-peer=${e.peer}>
<a class="source-name" href=${R("peers",e.peer)} title=${e.peer}>${n}</a>
<span class=${`state ${vy[e.state]??""}`}>${$y[e.state]??e.state}</span>
<span class="num source-bytes" title=${W(e.bytes)}>${P(e.bytes)}</span>
<span class="source-share"><${dt} percent=${o}
label=${`Share of ${n}`} /><span class="num">${o} %</span></span>
<span class="num source-rate">${a?De(e.rate_bps,X.value==="bits"):""}</span>
${e.error&&i`<span class="source-error">${lt(e.error.detail)}</span>`}
</li>`}var yy=({sources:e})=>{let t=e.reduce((n,o)=>n+o.bytes,0);return e.length>0&&i`
<ul class="sources" aria-label="Where it comes from">${e.map(n=>i`
<${by} key=${n.peer} source=${n} all=${t} />`)}</ul>`},hi={queued:"Waiting",running:"Fetching",paused:"Paused",completed:"Done",failed:"Failed",cancelled:"Cancelled"},wy={completed:"good",failed:"bad",running:"busy",paused:"warn"},Cp=e=>e.started&&e.ended?(Date.parse(e.ended)-Date.parse(e.started))/1e3:0;function Ap(e){let t=e.state==="completed"&&Cp(e)>0?e.bytes_fetched/Cp(e):0,n=e.state==="running"?e.rate_bps:t;return n>0?De(n,X.value==="bits"):""}function Dp(e){return $e(e)?re(e.ended,J.value):e.state==="running"&&e.rate_bps>0&&e.size!=null?`${we((e.size-e.bytes_done)/e.rate_bps)} left`:""}var Lp=e=>[e.size==null||$e(e)?P(e.bytes_done):`${P(e.bytes_done)} of ${P(e.size)}`,Ap(e),Dp(e)].filter(Boolean).join(" · ");function Pp(e){let t=[];if(e.bytes_copied>0?t.push(`${P(e.bytes_copied)} from the older version`):e.state==="completed"&&e.bytes_fetched===0&&t.push("was here already"),$e(e))return t.join(" · ");if(e.requests>0&&t.push(`${Z(e.requests,"request")} in flight`),e.max_bps&&t.push(`at most ${qt(e.max_bps,X.value==="bits")}`),e.deadline){let n=(Date.parse(e.deadline)-J.value)/1e3;t.push(n>0?`to be done in ${we(n)}`:"its time is over")}if(e.next_attempt){let n=(Date.parse(e.next_attempt)-J.value)/1e3;t.push(`${e.attempts} tried, again ${n>=1?`in ${we(n)}`:"now"}`)}return t.join(" · ")}var zp=({t:e})=>{let t=e.state==="completed"?100:st(e.bytes_done,e.size);return e.state!=="running"&&!(e.bytes_done>0&&!$e(e))?i`<span class=${`state ${wy[e.state]??""}`}>${hi[e.state]}${e.state==="queued"&&e.position!=null&&` · place ${e.position}`}</span>`:i`
<span class="progress-cell" title=${hi[e.state]}>
<${dt} percent=${t} label=${`Progress of ${G(e)}`}
tone=${e.state==="running"?"":"idle"} />
<span class="num">${e.state==="running"?`${t??"?"} %`:hi[e.state]}</span>
</span>`},St=null,xy=e=>e.state!=="queued"||!e.position?{}:{draggable:!0,onDragStart:t=>{St=e,t.dataTransfer?.setData("text/plain",G(e))},onDragEnd:()=>{St=null},onDragOver:t=>{St&&St!==e&&t.preventDefault()},onDrop:t=>{!St||St===e||(t.preventDefault(),t.stopPropagation(),cr(St,e.position??1),St=null)}},_y=({t:e})=>i`
<tr class="transfer-more"><td colspan="6">
${!$e(e)&&i`<label class="priority-line">Priority <${fy} t=${e} /></label>`}
<p class="facts-line">${Lp(e)}${Pp(e)&&` · ${Pp(e)}`}</p>
<p class="facts-line"><code class="wrap">${e.hash}</code></p>
<${yy} sources=${e.sources??[]} /></td></tr>`;function ky({transfer:e}){let[t,n]=M(!1),o=G(e);return i`
<tbody class="transfer" data-id=${e.id} data-state=${e.state} data-hash=${e.hash}
...${xy(e)}>
<tr>
<th scope="row"><button type="button" class="fold-button" aria-expanded=${String(t)}
title=${o} onClick=${()=>n(!t)}>
<${se} name=${t?"down":"right"} /><span class="cut">${o}</span></button></th>
<td><${zp} t=${e} /></td>
<td class="num second" title=${W(e.size)}>${e.size==null?"":P(e.size)}</td>
<td class="num extra">${Ap(e)}</td>
<td class="num second">${Dp(e)}</td>
<td class="cell-actions">${Np(e)?i`
<button type="button" class="button small" onClick=${()=>Op(e)}>Try again</button>`:!$e(e)&&i`<${py} t=${e} />`}
<${Ce} label=${`More for the transfer of ${o}`} items=${gy(e)} /></td>
</tr>
${e.error&&i`<tr class="trouble"><td colspan="6">
<span class="transfer-error">${t?lt(e.error.detail):Ao(e.error)}</span></td></tr>`}
${t&&i`<${_y} t=${e} />`}
</tbody>`}var Mp=50;function Fp({list:e}){let[t,n]=M(Mp);return i`
<table class="table transfers-table">
<caption class="offscreen">Transfers</caption>
<thead><tr><th scope="col">Name</th><th scope="col" class="cell-progress">Progress</th>
<th scope="col" class="num second cell-size">Size</th>
<th scope="col" class="num extra cell-speed">Speed</th>
<th scope="col" class="num second cell-when">Time</th>
<th scope="col" class="cell-actions"><span class="offscreen">Actions</span></th></tr></thead>
${e.slice(0,t).map(o=>i`<${ky} key=${o.id} transfer=${o} />`)}
</table>
${e.length>t&&i`
<div class="pager"><button type="button" class="button small"
onClick=${()=>n(t+4*Mp)}>
Show more (${e.length-t} left)</button></div>`}`}var gi=8,Ty=({t:e})=>i`
<li class="transfer-line transfer" data-id=${e.id} data-state=${e.state} data-hash=${e.hash}>
<a class="cut" href=${R("transfers")} title=${G(e)}>${G(e)}</a>
<${zp} t=${e} />
<span class="facts-line num">${Lp(e)}</span>
<button type="button" class="button bare" title="Cancel"
aria-label=${`Cancel the transfer of ${G(e)}`} onClick=${()=>Ep(e)}>
<${se} name="close" /></button>
</li>`,vi=()=>i`
<div class="empty">
<p><strong>Nothing has been fetched yet.</strong></p>
<p>Press “Share” beside a file on the page of another machine, or run${" "}
<code>firn send FILE</code> there. Paste the ticket here: this machine fetches the file
and checks it as it arrives.</p>
</div>`,bi=()=>po.value?i`<${F} problem=${po.value}
doing="Reading the transfers:" onRetry=${ho} />`:i`<p class="muted">Reading…</p>`;function Rp(){let e=Se.value;if(!e)return i`<${bi} />`;if(!e.length)return i`<${vi} />`;let t=e.filter(n=>!$e(n));return t.length?i`
<ul class="transfers">
${t.slice(0,gi).map(n=>i`<${Ty} key=${n.id} t=${n} />`)}
</ul>
${t.length>gi&&i`<p class="muted">and ${t.length-gi} more</p>`}`:i`<p class="muted">Nothing is on its way.</p>`}var Sy={unknown:"This is neither a ticket (blob…) nor a hash (64 hex digits).",node:"This ticket names a node but no blob. Ask for a blob ticket, or give the blob’s hash and the node as a peer."},Bp={what:"",peers:"",tag:"",priority:"normal",cap:"",time:"",first:""};function Cy({tag:e,priority:t,cap:n,time:o,first:a}){let r=nt(n),s=Dd(o),l=Ld(a);if(r==null)return{error:wt};if(s==null)return{error:Nd};if(l==null)return{error:Ad};let c={};return r&&(c.max_bps=r),s&&(c.deadline_s=s),l.length&&(c.ranges=l),e.trim()&&(c.tag=e.trim()),t!=="normal"&&(c.priority=t),{wishes:c}}function Ip(e){let t=ei(e.what),n=Ed(e.peers),o=n.find(l=>!Od(l));if(t.kind==="empty")return{error:"Paste a ticket or a hash."};if(t.kind==="unknown"||t.kind==="node")return{error:Sy[t.kind]};if(o)return{error:`“${o}” is not a peer; it looks like id@ip:port.`};let{wishes:a,error:r}=Cy(e);if(r!=null)return{error:r};let s={[t.kind]:t.value,...a};return t.kind==="hash"&&n.length&&(s.peers=n),{body:s}}var pr=({id:e,label:t,remark:n,value:o,hint:a,onInput:r,grow:s})=>i`
<div class=${`field${s?" grow":""}`}>
<label for=${e}>${t}${n&&i` <span class="muted">(${n})</span>`}</label>
<input id=${e} type="text" autocomplete="off" spellcheck=${!1}
placeholder=${a} value=${o} onInput=${B(r)} />
</div>`,Py=({form:e,set:t})=>i`
<details class="more-fields">
<summary>Speed, time, first parts</summary>
<div class="fields">
<${bt} id="fetch-cap" label="At most" value=${e.cap}
onInput=${t("cap")} />
<${pr} id="fetch-time" label="Give up after" hint="never, or 10 min"
value=${e.time} onInput=${t("time")} />
<${pr} id="fetch-first" label="These parts first" hint="0-16 MiB, …"
value=${e.first} onInput=${t("first")} />
</div>
</details>`;function fr({isBare:e}){let[t,n]=M(Bp),[o,a]=M(null),[r,s]=M(!1),l=ei(t.what).kind,c=m=>f=>{n(p=>({...p,[m]:f})),a(null)},d=async m=>{m.preventDefault();let{body:f,error:p}=Ip(t);if(p!=null)return a({message:p});s(!0);try{Ft(await w("POST",h.transfers(),f)),n(Bp),a(null)}catch(v){a(N(v))}return s(!1)},u=()=>{let{body:m,error:f}=Ip(t);f!=null?a({message:f}):ce(L("POST",h.transfers(),{body:m}),"Curl command")};return i`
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
<${pr} id="fetch-peers" grow label="From peers" remark="others are found"
hint="id@ip:port, …" value=${t.peers} onInput=${c("peers")} />`}
${l!=="empty"&&i`
<${pr} id="fetch-tag" label="Tag" remark="optional" value=${t.tag}
onInput=${c("tag")} />
<div class="field short">
<label for="fetch-priority">Priority</label>
<${$i} id="fetch-priority" className="" value=${t.priority}
onChange=${c("priority")} />
</div>
<${Py} form=${t} set=${c} />`}
<div class="form-actions">
<button type="submit" class="button primary" disabled=${r}>
${r?"Starting…":"Fetch"}</button>
<button type="button" class="button curl" onClick=${u}
title="Copy this request as a curl command">curl</button>
</div>
<${He} error=${o} id="fetch-error" />
</form>`}function My({trouble:e}){let t=()=>ba(!0).catch(n=>U(n,"Starting p2p"));return e.run?i`<button type="button" class="button small" onClick=${t}>${e.action}</button>`:i`<a class="button small" href=${e.href}>${e.action}</a>`}function Ey(){let e=V.value;if(Ie.value&&!e)return i`<${F} problem=${Ie.value} doing="Reading the node:"
onRetry=${ct} />`;if(!e)return i`<p class="verdict muted">Reading…</p>`;if(ge.value)return i`<p class="verdict" data-tone="lost">Nobody knows how it is now.</p>`;let t={node:e,parts:vn.value,storage:ut.value,machines:Lt.value,transfers:Se.value,now:J.value,host:location.hostname},n=bp(t);return n.length?i`
<ul class="troubles" aria-label="What is not well">
${n.map((o,a)=>i`
<li key=${o.text} class=${a===0?"verdict":""} data-tone=${o.tone}>
<${se} name="warn" /><span>${o.text}</span>
<${My} trouble=${o} /></li>`)}
</ul>`:i`<p class="verdict" data-tone="good"><${se} name="check" />
<span><strong>All well:</strong> ${yp(t)}</span></p>`}var Oy=9;function Ny(){S(ka,[]),S(qe,[]),S(Cl,[]);let e=_p({transfers:Se.value??[],uploads:go.value??[],peers:Be.value??[],blobs:Rr.value??[],nameOf:Te},Oy);return i`
<section class="card happened-card" aria-labelledby="happened-title">
<h2 id="happened-title">What happened</h2>
${e.length?i`
<ol class="happened">${e.map(t=>i`
<li key=${t.key} class=${t.tone}>
<span class="happened-text"><a href=${t.href}>${t.who}</a> ${t.text}</span>
<span class="muted">${re(new Date(t.at).toISOString(),J.value)}</span></li>`)}</ol>`:i`<p class="muted">Nothing yet. Files that come and go, and machines, are told
here.</p>`}
</section>`}var Ay=()=>i`
<section class="card add-card" aria-labelledby="add-title">
<div class="card-head">
<h2 id="add-title"><${se} name="upload" /> Drop files or folders here, or paste a
ticket</h2>
<span class="spring"></span>
<${Na} />
</div>
<${fr} isBare />
<${Aa} />
</section>`;function jp(){return S(va,[]),S(ga,[]),S(bn,[]),S(ma,[]),i`
<main class="overview" id="main" tabindex="-1">
<${Ey} />
<${Ay} />
<${Sp} />
<section class="card transfers-card" aria-labelledby="transfers-title">
<div class="card-head"><h2 id="transfers-title">On its way</h2>
<span class="spring"></span><${dr} />
<a href=${R("transfers")}>All transfers</a></div>
<${Rp} />
</section>
<${Ny} />
</main>`}var Hp=[{key:"seconds",title:"2 min",name:"2 minutes",points:120},{key:"minutes",title:"24 h",name:"24 hours",points:1440},{key:"hours",title:"30 d",name:"30 days",points:720}],yi=8,Dy=()=>Wt.value?.now.download_bytes_per_s??0;function Ly({s:e,span:t}){S(()=>t.key==="hours"?Wc():void 0,[t]);let n=t.key==="hours"?ws.value:e[t.key];return n?i`
<${lr} received=${zo(n,"in",t.points)}
sent=${zo(n,"out",t.points)} span=${`the last ${t.name}`}
limit=${Dy()} />`:i`<p class="muted">Reading…</p>`}function zy(){let[e,t]=M(Hp[0]);S(_a,[]),S(qa,[]);let n=wn.value;return i`
<section class="card traffic-card" aria-labelledby="traffic-title">
<div class="card-head">
<h2 id="traffic-title">Traffic</h2>
<span class="spring"></span>
<div class="segments" role="group" aria-label="Time shown">${Hp.map(o=>i`
<button type="button" class="button small" key=${o.key}
title=${`The last ${o.name}`} aria-pressed=${String(o===e)}
onClick=${()=>t(o)}>${o.title}</button>`)}</div>
<a class="button small" href=${R("limits")}>Limits…</a>
<${I} text=${L("GET",h.transferStats())}
what="Curl command" label="curl" />
</div>
${n?i`<${Ly} s=${n} span=${e} />`:fo.value?i`<${F} problem=${fo.value}
doing="Reading the traffic:" onRetry=${qc} />`:i`<p class="muted">Reading…</p>`}
</section>`}var wi=[{part:"",title:"Active",states:["running","queued","paused"]},{part:"done",title:"Done",states:["completed"]},{part:"failed",title:"Failed",states:["failed","cancelled"]}],Fy={"":"Nothing is on its way.",done:"Nothing has arrived yet.",failed:"Nothing has failed."};function Ry(){let e=wi.find(n=>n.part===O.value.part)??wi[0],t=tt(e.states);return i`
<section class="card" aria-labelledby="transfers-title">
<div class="card-head">
<h2 id="transfers-title">Transfers</h2>
<nav class="segments" aria-label="Transfers shown">${wi.map(n=>i`
<a class="button small" key=${n.part} aria-current=${n===e?"true":void 0}
href=${`#/transfers${n.part&&`/${n.part}`}`}>${n.title}${" "}
<span class="num">${tt(n.states).length}</span></a>`)}</nav>
<span class="spring"></span>
<${dr} />
<${I} text=${L("GET",h.transfers())}
what="Curl command" label="curl" />
</div>
<${fr} />
${Se.value?Se.value.length?t.length?i`<${Fp} key=${e.part} list=${t} />`:i`<p class="muted">${Fy[e.part]}</p>`:i`<${vi} />`:i`<${bi} />`}
${ys.value&&e.part&&i`<p class="muted">Older ones are listed by${" "}
<code>firn transfers</code>.</p>`}
</section>`}var By=({u:e})=>{let t=e.state==="running";return i`
<li class="upload-to" data-id=${e.id} data-state=${e.state}>
<p><a class="source-name" href=${R("machines",e.peer)} title=${e.peer}>
${_(Te(e.peer))||A(e.peer)}</a>
${t?" takes ":" took "}<span class="file-name">${G(e)}</span></p>
<p class="facts-line"><span title=${W(e.bytes)}>${P(e.bytes)}</span>${" · "}${t?`${De(e.rate_bps,X.value==="bits")} · for ${we((J.value-Date.parse(e.started))/1e3)}`:re(e.ended,J.value)}</p>
</li>`},Iy=16384,jy=12;function Hy(){let e=go.value;if(mo.value&&!e)return i`<${F} problem=${mo.value}
doing="Reading what is sent:" onRetry=${Vc} />`;if(!e)return i`<p class="muted">Reading…</p>`;let t=e.filter(a=>a.name||a.bytes>Iy);if(!t.length)return i`<p class="muted">Nobody has taken a file from here yet.</p>`;let n=t.filter(a=>a.state==="running"),o=t.filter(a=>a.state!=="running").slice(0,jy);return i`
<ul class="uploads-to">${[...n,...o].map(a=>i`<${By} key=${a.id} u=${a} />`)}</ul>`}function Uy(){return S(ka,[]),i`
<section class="card uploads-to-card" aria-labelledby="uploads-to-title">
<div class="card-head">
<h2 id="uploads-to-title">Taken by others</h2>
<span class="spring"></span>
<${I} text=${L("GET",h.uploads())}
what="Curl command" label="curl" />
</div>
<${Hy} />
</section>`}var Gy=({p:e})=>i`
<tr data-id=${e.id}>
<th scope="row"><a href=${R("machines",e.id)}>
${_(Te(e.id))||A(e.id)}</a></th>
<td class="num" title=${W(e.in)}>${P(e.in)}</td>
<td class="num" title=${W(e.out)}>${P(e.out)}</td>
</tr>`;function qy(){let e=wn.value;return e&&i`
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
${e.peers.slice(0,yi).map(t=>i`<${Gy} key=${t.id} p=${t} />`)}
</tbody>
</table>
${e.peers.length>yi&&i`<p class="muted small-print">and${" "}
${e.peers.length-yi} more</p>`}
</section>`}function Up(){return S(Uc,[]),S(qe,[]),i`
<main class="page transfers-page" id="main" tabindex="-1">
<${zy} />
<${Ry} />
<div class="side"><${Uy} /><${qy} /></div>
</main>`}var Wy={overview:jp,files:nd,images:sd,transfers:Up,machines:hp,docs:Iu,node:xp,limits:pd,events:Hu,log:md,api:bu},Vy=e=>{e.preventDefault(),document.getElementById("main")?.focus()},Ky=()=>Ke.value?i`<${hd} />`:i`
<a class="skip" href="#main" onClick=${Vy}>Skip to the content</a>
<${fu} />
<${Wy[O.value.page.name]} />
<${mu} />
<${ou} />
<${ru} />`;nc();Jc();Tr(i`<${Ky} />`,document.getElementById("app"));
