/** The settings with which a machine's further CPU cores are used. */
import { single } from '../values/setting.ts'
import { strict, wholeNumber } from '../values/setting-type.ts'

/** Every node has connections to all others, so larger groups spend their cores on forwarding. */
const NODES_MAX = 16
/** The main thread is the limit long before this many are busy. */
const IO_THREADS_MAX = 16

export const NODE_GROUP_SETTINGS = {
  nodesPerMachine: single({
    key: 'nodes_per_machine',
    type: strict(wholeNumber(1, NODES_MAX, 4)),
    default: 1,
    text: 'Number of nodes to run as one group, to use more CPU cores. They share the client ports, the data directory and the memory high watermark, and use consecutive inter-node ports. More than one needs Linux.',
    flag: '--nodes-per-machine <count>',
    environment: ['WARREN_NODES_PER_MACHINE'],
  }),
  ioThreads: single({
    key: 'io_threads',
    type: strict(wholeNumber(0, IO_THREADS_MAX, 2)),
    default: undefined,
    defaultText: 'depends on the cores and the memory',
    text: 'Number of threads for client sockets, TLS and WebSockets. By default 2 with four usable CPU cores and 4 with eight, but at most one for every 128 MiB of the memory high watermark beyond the first 256 MiB, and none with fewer cores, in a node group or in an embedded broker. With threads, the child processes of an embedding program inherit client sockets.',
    environment: ['WARREN_IO_THREADS'],
  }),
}
