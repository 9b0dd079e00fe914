// Writes a message log fixture with summaries for summaries.test.ts, using the version that is checked out:
//
//   node scripts/bootstrap.js packages/storage/test-support/stored-log/make-summarized.ts FILE
import { writeFileSync } from 'node:fs'
import { MemoryDisk } from '@warren/fakes'
import { packLog } from './stored-log.ts'
import { fillWithSummaries } from './summarized-log.ts'

const disk = new MemoryDisk()
const queues = await fillWithSummaries(disk)
const packed = packLog(disk.files, queues)
writeFileSync(process.argv[2] ?? 'summarized.data', packed)
console.log([...disk.files.keys()].join(' '), packed.length, 'bytes')
