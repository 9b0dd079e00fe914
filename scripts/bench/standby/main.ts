// `npm run bench -- standby`: a standby site at 80 ms of round trip. It needs Linux and root, for network namespaces.
import { namespacesRefusal } from '@warren/testkit/network'
import { readFlags, stop, wholeNumber } from '../../command-line.ts'
import { measureCatchUp } from './catch-up.ts'
import { measurePromotion } from './promotion.ts'
import { BODY_BYTES, ROUND_TRIP_MS } from './sites.ts'
import { measureCost, measureLag } from './steady-load.ts'

const ROWS = { cost: measureCost, lag: measureLag, 'catch-up': measureCatchUp, promotion: measurePromotion }

const USAGE = `Usage: npm run bench -- standby [--only ROW,...] [--standby-nodes 3] [--tls] [OPTION...]
  cost       the primary nodes' CPU time and confirm latency, in pairs with a cluster without a standby site
             [--rate 5000] [--seconds 6] [--pairs 3]
  lag        the lag at the same rate
  catch-up   the speed at which the standby site copies a backlog [--backlog 500000]
  promotion  the time until the promoted site serves clients [--queues 10000] [--messages 1000000]`

const flags = readFlags(USAGE, {
  only: { type: 'string', default: Object.keys(ROWS).join() },
  'standby-nodes': { type: 'string', default: '3' },
  tls: { type: 'boolean', default: false },
  rate: { type: 'string', default: '5000' },
  seconds: { type: 'string', default: '6' },
  pairs: { type: 'string', default: '3' },
  backlog: { type: 'string', default: '500000' },
  queues: { type: 'string', default: '10000' },
  messages: { type: 'string', default: '1000000' },
})
const number = (text: string, min: number, max: number): number => wholeNumber(text, { min, max, usage: USAGE })
const options = {
  standbyNodes: number(flags['standby-nodes'], 1, 6),
  hasTls: flags.tls,
  rate: number(flags.rate, 1, 1e6),
  seconds: number(flags.seconds, 2, 3600),
  pairs: number(flags.pairs, 1, 100),
  backlog: number(flags.backlog, 1, 1e8),
  queues: number(flags.queues, 2, 1e5),
  messages: number(flags.messages, 1, 1e8),
}
const selected = flags.only.split(',')
if (!selected.every((name) => Object.hasOwn(ROWS, name))) stop(USAGE)
const refusal = namespacesRefusal()
if (refusal !== undefined) stop(refusal)

// A signal would otherwise skip the exit handlers, which remove the nodes and their namespaces.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => process.exit(130))

const link = `${ROUND_TRIP_MS} ms of round trip${options.hasTls ? ', TLS' : ''}`
console.log(`3 primary and ${options.standbyNodes} standby nodes, ${link}; persistent messages of ${BODY_BYTES} bytes`)
for (const [name, measure] of Object.entries(ROWS)) if (selected.includes(name)) await measure(options)
