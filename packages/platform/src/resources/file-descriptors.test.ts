import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { clientSocketsMax, httpSocketsMax } from './file-descriptors.ts'

test.each([
  [1024, 829],
  [65_536, 58_890],
  [0, undefined],
])('of %i descriptors clients may take %s', (limit, most) => {
  expect(clientSocketsMax(limit)).toBe(most)
})

test.each([1024, 4096, 65_536])('of %d descriptors, AMQP and HTTP clients together leave a hundred', (limit) => {
  for (const ports of [1, 2, 4])
    expect((clientSocketsMax(limit) ?? 0) + ports * httpSocketsMax(ports, limit)).toBeLessThanOrEqual(limit - 100)
})

/** Takes every descriptor, uses the monitor's readings and the disk, and frees the descriptors a moment later. */
const WITHOUT_DESCRIPTORS = `
import { closeSync, openSync } from 'node:fs'
import { NodeDisk } from '${import.meta.dirname}/../disk/node-disk.ts'
import { hasFreeDescriptors } from '${import.meta.dirname}/file-descriptors.ts'
import { memoryUsage, residentBytes } from '${import.meta.dirname}/process-memory.ts'
const disk = await NodeDisk.open(process.argv[1])
residentBytes()
const taken = []
try { for (;;) taken.push(openSync('/dev/null')) } catch (error) { if (error.code !== 'EMFILE') throw error }
const isKnown = residentBytes() > 0 && memoryUsage().rss > 0
for (const descriptor of taken.splice(0, 2)) closeSync(descriptor)
const free = [3, 2].map(hasFreeDescriptors)
taken.push(openSync('/dev/null'), openSync('/dev/null'))
setTimeout(() => taken.forEach((descriptor) => closeSync(descriptor)), 50)
await Promise.all([disk.replaceFile('a', Buffer.from('kept')), disk.open('b', 'create').then((file) => file.close()), disk.list()])
console.log(isKnown, free.join(), String(await disk.readFile('a')))
`

test('a process without free descriptors goes on, and its disk waits for one', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-descriptors-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const node = [process.execPath, '--input-type=module', '--eval', WITHOUT_DESCRIPTORS, folder]
  const { stdout } = await promisify(execFile)('sh', ['-c', 'ulimit -n 256 && exec "$@"', 'sh', ...node])
  expect(stdout).toBe('true false,true kept\n')
}, 60_000)
