/**
 * Merges the metrics of a node group into those of one node. Dashboards and alerts join series by their instance, and
 * expect one identity for each.
 *
 * A queue has 3 KB of per-object metrics, so the whole text can exceed a node's heap. It therefore stays compressed,
 * except for the family that is being merged.
 */
import { constants, deflateSync, inflateSync } from 'node:zlib'
import { ITEM_US, itemsPerSlice } from '@warren/kernel'
import { nextSlice } from '@warren/operations'
import { type Gzipped, gzipChunks } from '../http/gzip-encoder.ts'

/** These describe the machine or the cluster, so the first node's samples stand for the group. */
const OF_FIRST_NODE =
  /^(?:erlang_|(?:identity|build)_info$|clock_|cluster_|failure_domain_|raft_|standby_|disk_space_|certificate_|unreachable_|node_is_standby$|(?:user|vhost)_limit$)/
/** Flags, ratios, ages and lags, of which the worst counts. All other metrics are summed. */
const HIGHEST = /^alarms_|_(?:alarm|info|state|ratio|(?:age|lag|delay)_seconds|lag|lag_messages|timestamp)$/
const PREFIX = /^rabbitmq_(?:detailed_)?/
const LINES_PER_SLICE = itemsPerSlice(ITEM_US.metricLine)
const FASTEST = { level: constants.Z_BEST_SPEED }

/** One node's samples of a metric. */
interface Family {
  readonly name: string
  readonly comments: string
  /** Compressed samples, in Base64. */
  readonly blocks: string[]
  /** The samples after the last block. */
  tail: string
}

/** Returns one node's input for `mergeMetrics`. A part has either the comments of a family, or lines with samples. */
export async function packMetrics(parts: Iterable<string>): Promise<string> {
  const families: Family[] = []
  let count = 0
  for (const part of parts) {
    const family = families.at(-1)
    if (family === undefined || part.startsWith('#')) {
      families.push({ name: part.split(' ', 3)[2] ?? '', comments: part, blocks: [], tail: '' })
      continue
    }
    family.tail += part
    count += 1
    if (count % LINES_PER_SLICE !== 0) continue
    family.blocks.push(deflateSync(family.tail, FASTEST).toString('base64'))
    family.tail = ''
    await nextSlice()
  }
  return JSON.stringify(families)
}

/** The first node comes first. Returns the text, compressed with gzip. */
export function mergeMetrics(packed: readonly string[]): Promise<Gzipped> {
  return gzipChunks(mergedChunks(packed))
}

async function* mergedChunks(packed: readonly string[]): AsyncIterable<string> {
  const counted = packed.flatMap((text, index) =>
    (JSON.parse(text) as Family[]).filter(({ name }) => index === 0 || !OF_FIRST_NODE.test(name.replace(PREFIX, ''))),
  )
  const lines: string[] = []
  for (const [name, families] of Map.groupBy(counted, (family) => family.name)) {
    lines.push(families[0]?.comments ?? '')
    for (const [series, value] of await mergedValues(name, families)) {
      lines.push(`${series} ${value}\n`)
      if (lines.length < LINES_PER_SLICE) continue
      yield lines.splice(0).join('')
      await nextSlice()
    }
  }
  yield lines.join('')
}

/** By the name and labels of the series. */
async function mergedValues(name: string, families: readonly Family[]): Promise<ReadonlyMap<string, number>> {
  const isSummed = !HIGHEST.test(name.replace(PREFIX, ''))
  const values = new Map<string, number>()
  const add = (text: string): void => {
    for (const line of text.split('\n').slice(0, -1)) {
      const at = line.lastIndexOf(' ')
      const [series, value] = [line.slice(0, at), Number(line.slice(at + 1))]
      const known = values.get(series)
      if (known === undefined) values.set(series, value)
      else values.set(series, isSummed ? known + value : Math.max(known, value))
    }
  }
  for (const { blocks, tail } of families) {
    for (const block of blocks) {
      add(inflateSync(Buffer.from(block, 'base64')).toString())
      await nextSlice()
    }
    add(tail)
  }
  return values
}
