// main.ts starts this file in namespaces of its own. Its arguments are the description of the site, and its cgroup.
import assert from 'node:assert/strict'
import { Machine, makeNetwork, type Site } from './machine.ts'
import { missedExamples } from './manual.ts'
import { PARTS } from './parts.ts'

const [description = '', cgroup = ''] = process.argv.slice(2)
const site: Site = { ...JSON.parse(description), cgroup }

makeNetwork()
let exitCode = 0
const runs = site.parts.map((part) =>
  PARTS[part]?.(site).catch((error: unknown) => {
    console.error(`The part '${part}' failed:`, error)
    exitCode = 1
  }),
)
await Promise.all(runs)
// Only a part that has failed leaves machines running.
for (const machine of Machine.running) console.error(`== ${machine.host}\n${await machine.journal().catch(String)}`)
if (exitCode === 0 && site.parts.length === Object.keys(PARTS).length)
  assert.deepEqual(missedExamples(), [], 'blocks of the manual that need systemd, and that this run does not execute')
// The end of this process ends the machines. Sockets to destroyed machines would keep it alive for minutes.
process.exit(exitCode)
