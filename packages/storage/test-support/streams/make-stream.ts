// Writes a stream fixture for stored-stream.test.ts, using the version that is checked out:
//
//   node scripts/bootstrap.js packages/storage/test-support/streams/make-stream.ts FILE
import { writeFileSync } from 'node:fs'
import { ChunkBuilder } from '@warren/codec'
import { packLog } from '../stored-log/stored-log.ts'
import { append, commit, keyOf, TestStore } from './test-store.ts'

const site = new TestStore()
const store = await site.open()
const log = await store.openLog('stream', { segmentBytes: 400, compaction: { keyOf } })
append(log, ['purged', 'a=1'], [{ kind: 'sequence', name: 'publisher', value: 2n ** 63n }])
append(log, ['b=1', 'no key', 'c=1'], [{ kind: 'state', name: 'group', value: 'größe' }])
site.nowMs += 1000
append(log, [], [{ kind: 'head', name: '', value: 1n }], 2)
append(log, ['b=2', 'c='], [], 2)
await commit(log)
await log.compact()
site.nowMs += 1000
const builder = new ChunkBuilder()
builder.addMessage(Buffer.from('x'.repeat(600)), 0, 600)
builder.setFilter(Buffer.from('red'), 0, 3)
builder.track({ kind: 'offset', name: 'reader', value: 5n })
log.append(builder, 2)
await store.close()
const { files } = await site.disk.subdirectory('stream')
writeFileSync(process.argv[2] ?? 'stream.data', packLog(files, []))
console.log([...files.keys()].join('\n'))
