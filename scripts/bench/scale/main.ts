// `npm run bench -- scale`: measures leader changes with many queues, and with a large backlog.
import { DegradableHardware } from '@warren/testkit/hardware'
import { readFlags, stop, wholeNumber } from '../../command-line.ts'
import { demotionOfMany } from './demotion.ts'
import { changesOfBacklog, type FailoverReport, failoverOfMany } from './failover.ts'
import { longest, phaseLine } from './stall-watch.ts'

const STALL_MS_MAX = 100
const FAILOVER_MS_MAX = 1000

const USAGE = `Usage: npm run bench -- scale [--only failover|demotion|backlog] [--queues N] [--millions N] [--failovers N]
Each N is 1 to 1,000,000; default 10,000 queues, a backlog of 3 million messages, and 1 failover each of a node that
leads a third and all of the queues`

const values = readFlags(USAGE, {
  only: { type: 'string' },
  queues: { type: 'string', default: '10000' },
  failovers: { type: 'string', default: '1' },
  millions: { type: 'string', default: '3' },
})
const count = (text: string): number => wholeNumber(text, { min: 1, max: 1_000_000, usage: USAGE })
const PARTS = ['failover', 'demotion', 'backlog']
if (values.only !== undefined && !PARTS.includes(values.only)) stop(USAGE)
const isAsked = (part: string): boolean => values.only === undefined || values.only === part

if (isAsked('failover')) {
  for (let run = 0; run < count(values.failovers); run += 1) {
    for (const led of ['a third', 'all'] as const) printFailover(await failoverOfMany(count(values.queues), led))
  }
}

if (isAsked('demotion') && !DegradableHardware.isSupported())
  console.log('\nThe demotion needs Linux and a C compiler.')
else if (isAsked('demotion')) {
  const { phase, clients } = await demotionOfMany(count(values.queues))
  console.log(`\nWarren, three nodes\n${phaseLine(phase)}`)
  for (const { name, before, during } of clients)
    console.log(
      `  ${name}: gap ${during.gapMs.toFixed(0)} ms (healthy ${before.gapMs.toFixed(0)}), ${during.nacks} nacks`,
    )
}

if (isAsked('backlog')) {
  const phases = await changesOfBacklog(count(values.millions) * 1_000_000)
  console.log(`\nWarren, three nodes, one quorum queue with ${values.millions} million messages`)
  for (const phase of phases) console.log(phaseLine(phase))
}

function printFailover({ failoverMs, logLines, phase }: FailoverReport): void {
  const { wallMs, cpuMs } = longest(phase.stalls)
  console.log(`\nWarren, three nodes, ${phase.phase}`)
  console.log(
    `  failover: ${failoverMs.toFixed(0)} ms ${verdict(failoverMs <= FAILOVER_MS_MAX, `${FAILOVER_MS_MAX} ms`)}`,
  )
  console.log(
    `  longest stall: ${wallMs} ms, CPU time ${cpuMs} ms ${verdict(wallMs <= STALL_MS_MAX, `${STALL_MS_MAX} ms`)}`,
  )
  console.log(`  log lines: ${logLines}`)
}

function verdict(isReached: boolean, target: string): string {
  return `(target ${target}: ${isReached ? 'reached' : 'MISSED'})`
}
