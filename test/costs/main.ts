// `npm run soak -- costs [--record] [SHAPE...]`: counts what a message costs each shape of client on one node and on
// three, and fails if a count is more than 10 % above recorded-costs.txt. `--record` updates that table instead.
import { readFileSync, writeFileSync } from 'node:fs'
import { CostRun } from './cost-run.ts'
import { findRises, formatRow, HEADING, parseTable } from './cost-table.ts'
import { SHAPES } from './shapes.ts'

const TABLE_FILE = new URL('recorded-costs.txt', import.meta.url)

const isRecording = process.argv.includes('--record')
const chosen = process.argv.slice(2).filter((word) => word !== '--record')
if (!chosen.every((name) => Object.hasOwn(SHAPES, name))) {
  console.error(`Usage: npm run soak -- costs [--record] [SHAPE...]\nShapes: ${Object.keys(SHAPES).join(', ')}`)
  process.exit(64)
}

const recorded = parseTable(readFileSync(TABLE_FILE, 'utf8'))
const updated = new Map(chosen.length > 0 ? recorded : [])
const rises: string[] = []
console.log(HEADING)
for (const shape of chosen.length > 0 ? chosen : Object.keys(SHAPES)) {
  for (const nodeCount of [1, 3]) {
    const name = `${shape}/${nodeCount}`
    const costs = await new CostRun(SHAPES[shape]).run(nodeCount)
    console.log(formatRow(name, costs))
    rises.push(...findRises(name, recorded.get(name), costs))
    updated.set(name, costs)
  }
}

if (isRecording) {
  const rows = [...updated].map(([name, costs]) => formatRow(name, costs))
  writeFileSync(TABLE_FILE, `${[HEADING, ...rows].join('\n')}\n`)
} else if (rises.length > 0) {
  console.error(`${rises.join('\n')}\nIf this is intended, run again with --record, and give the reason in the commit.`)
  process.exitCode = 1
}
