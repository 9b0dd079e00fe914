// main.ts starts this file in namespaces of its own. Its arguments are the description of the site, and its cgroup.
import assert from 'node:assert/strict'
import { Machine, makeNetwork, type Site } from './machine.ts'
import { missedExamples } from './manual.ts'
import { GROUPS, runPart } from './parts.ts'

const [description = '', cgroup = ''] = process.argv.slice(2)
const site: Site = { ...JSON.parse(description), cgroup }

makeNetwork()
let exitCode = 0
for (const [group, parts] of Object.entries(GROUPS)) {
  const selected = Object.entries(parts).filter(([name]) => site.parts.includes(name))
  let hasFailed = false
  const runs = selected.map(([name, part]) =>
    runPart(site, name, part).catch((error: unknown) => {
      console.error(`The part '${name}' failed:`, error)
      hasFailed = true
    }),
  )
  await Promise.all(runs)
  for (const machine of Machine.running) {
    if (hasFailed) console.error(`== ${machine.host}\n${await machine.journal().catch(String)}`)
    await machine.destroy()
  }
  if (hasFailed) exitCode = 1
  else if (group === 'packages' && selected.length === Object.keys(parts).length)
    assert.deepEqual(missedExamples(), [], 'blocks of the manual that need systemd, and that this run does not execute')
}
// The end of this process ends the machines. Sockets to destroyed machines would keep it alive for minutes.
process.exit(exitCode)
