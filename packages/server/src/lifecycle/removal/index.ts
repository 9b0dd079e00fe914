/** The code that deletes a node's data, or decides to. It uses only ports, so the simulator runs it. */
export { removals } from './data-removal.ts'
export { OwnData } from './own-data.ts'
export { SurplusNodes } from './surplus-nodes.ts'
