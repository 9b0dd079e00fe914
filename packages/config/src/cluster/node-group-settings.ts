/** The setting that runs several nodes on one machine. */
import { single } from '../values/setting.ts'
import { strict, wholeNumber } from '../values/setting-type.ts'

/** Every node has connections to all others, so larger groups spend their cores on forwarding. */
const NODES_MAX = 16

export const NODE_GROUP_SETTINGS = {
  nodesPerMachine: single({
    key: 'nodes_per_machine',
    type: strict(wholeNumber(1, NODES_MAX, 4)),
    default: 1,
    text: 'Number of nodes to run as one group, to use more CPU cores. They share the client ports, the data directory and the memory high watermark, and use consecutive inter-node ports. More than one needs Linux.',
    flag: '--nodes-per-machine <count>',
    environment: ['WARREN_NODES_PER_MACHINE'],
  }),
}
