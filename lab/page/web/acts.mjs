// The kinds of actions in a history.

/** @import { Act } from "./types.js" */

/** @type {Act} As the first action, it takes the place of the scenario: the cluster has just formed. */
export const FORMED = {};

/** @type {(act: Act) => boolean} Whether the reader has done it. Others only mark where the history begins. */
export const isDone = ({ requests, fault, step, offer, seconds }) => Boolean(requests?.length || fault || step || offer || seconds);

/** @type {(act: Act) => boolean} Whether its effects are told sentence by sentence. Those of an operation just play. */
export const isTold = ({ requests, fault, offer }) => Boolean(fault || offer || requests?.[0]?.do === "fault");
