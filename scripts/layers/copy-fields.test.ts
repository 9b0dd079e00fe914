import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { expect, test } from 'vitest'
import { CODECS, copyFieldReads } from './copy-fields.ts'

const FILE = 'packages/broker/src/queues/directory/roles/queue-roles.ts'

test.each([
  ['parted', 'queue.parted.includes(node)'],
  ['quorum', 'find()?.quorum'],
  ['yielded', "queue['yielded']"],
  ['parted', 'const { syncSet, parted } = queue'],
  ['parted', 'const { parted: former } = queue'],
  ['yielded', 'queues.some(({ yielded = [] }) => yielded.length > 1)'],
  ['quorum', 'function f({ before: { quorum } }: Event) {}'],
  ['parted', 'for (const { parted } of queues) {}'],
  ['quorum', '({ quorum } = queue)'],
])('the field %s is read in: %s', (field, code) => {
  expect(copyFieldReads(FILE, `// The first line.\n${code}`)).toEqual([
    expect.stringContaining(`${FILE}:2: reads the field ${field};`),
  ])
})

test.each([
  "copyRole(queue, node) === 'yielded'",
  'const counts = { classic: 0, quorum: 0 }',
  'const parted = sources(); store({ parted }, lists[parted])',
  'const { type: quorum, ...rest } = settings',
  "settings.get('queue_types.quorum.enabled') // queue.parted",
  'this.#parted.clear(); mirrors.partedReplicas.tick()',
])('no field is read in: %s', (code) => {
  expect(copyFieldReads(FILE, `class C { #parted; f() { ${code}\n} }`)).toEqual([])
})

test.each([
  ['packages/model/src/state/parted.ts', 0],
  ['packages/recovery/src/verdict.ts', 0],
  ['packages/broker/src/queues/directory/roles/queue-roles.test.ts', 0],
  ['packages/salvage/src/history/lost-end.ts', 0],
  ['packages/salvage/src/history/lost-history.ts', 1],
  ['packages/sim/src/cluster/sim-cluster.ts', 1],
  ['packages/console/src/browser/page.tsx', 1],
])('a read in %s causes %i problems', (file, count) => {
  expect(copyFieldReads(file, 'queue.parted')).toHaveLength(count)
})

test.each(CODECS)('the exempt file %s exists', (file) => {
  expect(existsSync(resolve(import.meta.dirname, '../..', file))).toBe(true)
})
