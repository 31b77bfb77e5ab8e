// The canvas of the topology: layout, panning, zooming, dragging, choosing. It draws
// only when something moved or changed.
import {
  forceCollide, forceLink, forceManyBody, forceSimulation, forceX, forceY,
} from 'd3-force';
import { sitesOf } from '../lib/graph.js';
import { flowLength, paint, prepare, rank, readColors, setRadii } from './graph_paint.js';

/** @import { Graph, GraphLink, GraphNode } from '../lib/graph.js' */
/** @import { Scene } from './graph_paint.js' */

// ---- layout -----------------------------------------------------------------

const cold = 0.01;

/**
 * Forces push nodes apart and pull linked ones together. The layout moves only while
 * it is warm. It is warmed when nodes or links came or went, not by new measurements.
 */
function newLayout() {
  let spread = 70; // pixels between linked nodes
  const links = forceLink(/** @type {GraphLink[]} */ ([])).distance(() => spread);
  const charge = forceManyBody().distanceMax(600).theta(1);
  const [across, down] = [forceX(), forceY()];
  const apart = forceCollide(14);
  const even = links.strength();
  const simulation = forceSimulation(/** @type {GraphNode[]} */ ([]))
    .stop() // tick() is called when the picture is drawn
    .alphaDecay(0.03)
    .velocityDecay(0.45)
    .force('links', links)
    .force('charge', charge)
    .force('collide', apart)
    .force('x', across)
    .force('y', down);
  let warm = 0;

  /** Nodes of one site come together, and the sites stand in a circle. @param {Graph} graph */
  function pull(graph) {
    const sites = sitesOf(graph);
    const far = 60 * Math.sqrt(graph.nodes.size) + 80;
    /** @type {Map<GraphNode, { x: number, y: number }>} */
    const places = new Map();
    sites.forEach(([, members], i) => {
      const angle = (2 * Math.PI * i) / sites.length - Math.PI;
      for (const node of members)
        places.set(node, { x: 1.5 * far * Math.cos(angle), y: far * Math.sin(angle) });
    });
    const isApart = sites.length > 0;
    links.strength(isApart ? 0.02 : even);
    // Windows are wider than high.
    across.x((node) => places.get(/** @type {GraphNode} */ (node))?.x ?? 0)
      .strength(isApart ? 0.2 : 0.035);
    down.y((node) => places.get(/** @type {GraphNode} */ (node))?.y ?? 0)
      .strength(isApart ? 0.2 : 0.06);
    // Names have room beside a few nodes.
    apart.radius(graph.nodes.size > 60 ? 14 : 44);
  }

  return {
    /** @type {(graph: Graph, first: boolean) => void} `first`: there was no node before */
    set(graph, first) {
      // A few nodes have room for their names and links.
      spread = 60 + 130 * Math.min(1, 6 / (graph.nodes.size + 1));
      charge.strength(-2.2 * spread);
      simulation.nodes([...graph.nodes.values()]);
      pull(graph);
      links.links([...graph.links.values()].filter((l) => !l.goneAt));
      warm = Math.max(warm, first ? 1 : 0.25);
    },
    /** @param {number} value */
    warm(value) {
      warm = Math.max(warm, value);
    },
    /** Moves nodes by one step. False when the layout is at rest. */
    tick() {
      if (warm <= cold) return false;
      simulation.alpha(warm).tick();
      warm = simulation.alpha();
      return true;
    },
    /** @type {(x: number, y: number, radius: number) => GraphNode | undefined} */
    find: (x, y, radius) => simulation.find(x, y, radius),
  };
}

// ---- view -------------------------------------------------------------------

const zoomMin = 0.1;
const zoomMax = 4;
const reach = 6; // pixels about a node that count as the node
const firstMs = 250; // spent on the layout before it is first seen
const flowMs = 50; // between pictures of moving data
const flowSpeed = 0.028; // pixels in a millisecond: twice a dash and its gap in a second

/** @type {(value: number, low: number, high: number) => number} */
const clamp = (value, low, high) => Math.min(high, Math.max(low, value));

/** @typedef {ReturnType<typeof newGraphView>} GraphView */

/**
 * @param {HTMLCanvasElement} canvas
 * @param {Graph} graph
 * @param {{ select: (node: GraphNode | null) => void,
 *   hover: (node: GraphNode | null, x: number, y: number) => void }} on
 */
export function newGraphView(canvas, graph, on) {
  const c = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
  const layout = newLayout();
  const isCalm = matchMedia('(prefers-reduced-motion: reduce)');
  /** @type {Scene} */
  const scene = {
    graph, view: { x: 0, y: 0, k: 1 }, ratio: 1, width: 1, height: 1,
    focus: null, selected: null, hovered: null, groups: [], byWeight: [],
    colors: readColors(canvas), font: '12px system-ui, sans-serif', inBits: false, phase: 0,
    isMoving: false,
  };
  let frame = 0;
  let isFitted = true; // the view shows the whole graph until somebody moves it
  let isStill = false; // paused
  let isEmpty = true;
  let flowTimer = 0;
  /**
   * @type {{ node: GraphNode | null, fromX: number, fromY: number, viewX: number,
   *   viewY: number, isMoved: boolean } | null}
   */
  let drag = null;

  const wake = () => {
    if (!frame) frame = requestAnimationFrame(step);
  };

  function step() {
    frame = 0;
    const isMoving = !isStill && layout.tick();
    if (isFitted) fit(isMoving ? 0.2 : 1);
    scene.phase = (performance.now() * flowSpeed) % flowLength;
    paint(c, scene);
    canvas.dataset.moving = String(isMoving);
    if (isMoving) wake();
    else if (scene.isMoving && !isStill && !isCalm.matches && !flowTimer)
      flowTimer = setTimeout(() => {
        flowTimer = 0;
        wake();
      }, flowMs);
  }

  /**
   * Moves the view towards one that shows all nodes.
   * @param {number} part of the way, 1: at once
   */
  function fit(part) {
    let [x0, x1, y0, y1] = [Infinity, -Infinity, Infinity, -Infinity];
    for (const { x, y } of graph.nodes.values()) {
      x0 = Math.min(x0, x);
      x1 = Math.max(x1, x);
      y0 = Math.min(y0, y);
      y1 = Math.max(y1, y);
    }
    if (x0 > x1) return;
    const { width, height, view } = scene;
    const edge = sitesOf(graph).length ? 150 : 80; // for what stands about the outer nodes
    const names = Math.min(edge + 100, 0.45 * width); // a narrow window keeps room for the links
    const k = clamp(Math.min((width - names) / (x1 - x0 + 1),
      (height - edge) / (y1 - y0 + 1)), zoomMin, 1.4);
    view.k += (k - view.k) * part;
    view.x += (width / 2 - (k * (x0 + x1)) / 2 - view.x) * part;
    view.y += (height / 2 - (k * (y0 + y1)) / 2 - view.y) * part;
  }

  /** @type {(x: number, y: number, factor: number) => void} */
  function zoomAt(x, y, factor) {
    const { view } = scene;
    const k = clamp(view.k * factor, zoomMin, zoomMax);
    view.x = x - ((x - view.x) * k) / view.k;
    view.y = y - ((y - view.y) * k) / view.k;
    view.k = k;
    isFitted = false;
    wake();
  }

  /** @param {MouseEvent} event */
  const toGraph = ({ offsetX, offsetY }) => ({
    x: (offsetX - scene.view.x) / scene.view.k,
    y: (offsetY - scene.view.y) / scene.view.k,
  });

  /** @param {MouseEvent} event */
  function nodeAt(event) {
    const { x, y } = toGraph(event);
    const found = layout.find(x, y, 14 + reach / scene.view.k);
    if (!found) return null;
    const distance = Math.hypot(found.x - x, found.y - y);
    return distance <= found.radius + reach / scene.view.k ? found : null;
  }

  /** @type {(node: GraphNode | null, event: MouseEvent) => void} */
  function hover(node, event) {
    canvas.classList.toggle('over-node', node !== null);
    if (node !== scene.hovered) {
      scene.hovered = node;
      rank(scene);
      wake();
    }
    on.hover(node, event.offsetX, event.offsetY);
  }

  /** @param {PointerEvent} event */
  function moveDragged(event) {
    if (!drag) return;
    const far = Math.hypot(event.offsetX - drag.fromX, event.offsetY - drag.fromY);
    if (!drag.isMoved && far < 4) return;
    drag.isMoved = true;
    if (drag.node) {
      const { x, y } = toGraph(event);
      Object.assign(drag.node, isStill ? { x, y } : { fx: x, fy: y });
      layout.warm(0.2);
    } else {
      scene.view.x = drag.viewX + event.offsetX - drag.fromX;
      scene.view.y = drag.viewY + event.offsetY - drag.fromY;
    }
    isFitted = false;
    wake();
  }

  const listeners = {
    /** @param {PointerEvent} event */
    pointermove(event) {
      if (drag) moveDragged(event);
      else hover(nodeAt(event), event);
    },
    /** @param {PointerEvent} event */
    pointerdown(event) {
      if (event.button !== 0) return;
      drag = {
        node: nodeAt(event), fromX: event.offsetX, fromY: event.offsetY,
        viewX: scene.view.x, viewY: scene.view.y, isMoved: false,
      };
      // Dragging with a finger scrolls the page, not the picture.
      if (event.pointerType !== 'touch') canvas.setPointerCapture(event.pointerId);
    },
    pointerup() {
      if (!drag) return;
      if (!drag.isMoved) on.select(drag.node);
      release();
    },
    pointercancel: () => release(),
    /** @param {PointerEvent} event */
    pointerleave(event) {
      hover(null, event);
    },
    /** @param {WheelEvent} event */
    wheel(event) {
      // Only with Ctrl, or a pinch, which browsers report as Ctrl: else the page scrolls.
      if (!event.ctrlKey) return;
      event.preventDefault();
      zoomAt(event.offsetX, event.offsetY, Math.exp(-event.deltaY / 300));
    },
  };

  function release() {
    if (drag?.node) {
      delete drag.node.fx;
      delete drag.node.fy;
    }
    drag = null;
  }

  function resize() {
    scene.ratio = Math.min(2, devicePixelRatio || 1);
    scene.width = canvas.clientWidth;
    scene.height = canvas.clientHeight;
    canvas.width = Math.round(scene.width * scene.ratio);
    canvas.height = Math.round(scene.height * scene.ratio);
    // Setting the size clears the canvas: paint now, not in the next frame.
    if (isFitted) fit(1);
    paint(c, scene);
  }

  /** Computes the layout for a while, so that nodes are apart in the first picture. */
  function settle() {
    const until = performance.now() + (isCalm.matches ? 4 : 1) * firstMs;
    while (performance.now() < until && layout.tick());
    fit(1);
  }

  const stop = new AbortController();
  for (const [type, fn] of Object.entries(listeners))
    canvas.addEventListener(type, /** @type {(event: Event) => void} */ (fn),
      { passive: false, signal: stop.signal });
  const observer = new ResizeObserver(resize);
  observer.observe(canvas);

  return {
    /**
     * The graph was read.
     * @param {boolean} isOther nodes or links came or went
     */
    read(isOther) {
      setRadii(graph);
      if (isOther) {
        const isFirst = isEmpty && graph.nodes.size > 0;
        layout.set(graph, isFirst);
        if (isFirst) settle();
        isEmpty = graph.nodes.size === 0;
        if (!graph.nodes.has(scene.selected?.id ?? '')) scene.selected = null;
      }
      prepare(scene);
      wake();
    },
    /** @param {boolean} value speeds in bits */
    setBits(value) {
      scene.inBits = value;
      wake();
    },
    /** @param {boolean} value */
    setStill(value) {
      isStill = value;
      wake();
    },
    /** @type {(selected: GraphNode | null, focus: Set<GraphNode> | null) => void} */
    setFocus(selected, focus) {
      scene.selected = selected;
      scene.focus = focus;
      rank(scene);
      wake();
    },
    recolor() {
      scene.colors = readColors(canvas);
      wake();
    },
    /** @param {number} factor */
    zoom: (factor) => zoomAt(scene.width / 2, scene.height / 2, factor),
    fit() {
      isFitted = true;
      fit(1);
      wake();
    },
    close() {
      cancelAnimationFrame(frame);
      clearTimeout(flowTimer);
      observer.disconnect();
      stop.abort();
    },
  };
}
