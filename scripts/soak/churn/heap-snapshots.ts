// Measures the data on a node's heap, without the code that V8 has compiled.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { present } from '@warren/kernel'
import type { LocalNode } from '@warren/testkit/nodes'
import { MIB } from '../greedy-clients.ts'

const SIGNAL = 'SIGUSR2'
const SNAPSHOT_MS_MAX = 120_000
const POLL_MS = 500
/** `code` includes bytecode and type feedback. `native` is outside the heap, and mostly pooled buffers. */
const NOT_DATA = ['code', 'native']

/** The parts of V8's format that are read. `nodes` has one value for each of `node_fields` and each object. */
interface Snapshot {
  readonly snapshot: { readonly meta: { readonly node_fields: string[]; readonly node_types: [string[]] } }
  readonly nodes: readonly number[]
}

export class HeapSnapshots implements Disposable {
  readonly #folder = mkdtempSync(join(tmpdir(), 'warren-heap-'))

  /** The nodes that `start` starts with these flags can be measured. */
  async enabledIn<Value>(start: (flags: readonly string[]) => Promise<Value>): Promise<Value> {
    const config = join(this.#folder, 'warren.conf')
    writeFileSync(config, 'failover_timeout = 60\n') // A snapshot stops a node for seconds, which must not move its leaders.
    const before = process.env['NODE_OPTIONS'] ?? ''
    process.env['NODE_OPTIONS'] = `${before} --heapsnapshot-signal=${SIGNAL} --diagnostic-dir="${this.#folder}"`
    try {
      return await start(['--config', config])
    } finally {
      process.env['NODE_OPTIONS'] = before
    }
  }

  async dataMibOf(node: LocalNode): Promise<number> {
    const deadlineMs = performance.now() + SNAPSHOT_MS_MAX
    process.kill(present(node.processId), SIGNAL)
    while (this.#snapshotName() === undefined) {
      if (performance.now() > deadlineMs) throw new Error(`${node.name} writes no heap snapshot`)
      await sleep(POLL_MS)
    }
    await node.control('status', [], SNAPSHOT_MS_MAX) // The node answers once the file is complete.

    const file = join(this.#folder, present(this.#snapshotName()))
    const snapshot = JSON.parse(readFileSync(file, 'utf8')) as Snapshot // V8 has written it.
    rmSync(file)
    return dataBytesOf(snapshot) / MIB
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true })
  }

  #snapshotName(): string | undefined {
    return readdirSync(this.#folder).find((name) => name.endsWith('.heapsnapshot'))
  }
}

function dataBytesOf({ snapshot, nodes }: Snapshot): number {
  const { node_fields: fields, node_types: types } = snapshot.meta
  const [type, size] = [fields.indexOf('type'), fields.indexOf('self_size')]
  const excluded = NOT_DATA.map((name) => types[0].indexOf(name))
  let bytes = 0
  for (let at = 0; at < nodes.length; at += fields.length)
    if (!excluded.includes(present(nodes[at + type]))) bytes += present(nodes[at + size])
  return bytes
}
