/** A node's disk activity under RabbitMQ's names: `io_read_count`, `io_write_bytes`, `io_sync_avg_time`. */
import type { Json } from '@warren/model'
import type { DiskSnapshot, DiskWork } from '@warren/operations'
import type { JsonObject } from '../http/request-body.ts'
import type { GrowthOf } from './rates.ts'

/** `key` identifies the process, because the counters restart with it. */
export function diskJson({ reads, writes, syncs }: DiskSnapshot, key: string, growthOf: GrowthOf): JsonObject {
  const ofSort = (sort: 'read' | 'write' | 'sync', { count, bytes, tookMs }: DiskWork): Record<string, Json> => {
    const name = `io_${sort}`
    const counters = { [`${name}_count`]: count, ...(sort === 'sync' ? {} : { [`${name}_bytes`]: bytes }) }
    // Rates have two decimals, which is too coarse for the milliseconds of a mostly idle disk.
    const growth = growthOf(`${name} ${key}`, { ...counters, microseconds: tookMs * 1000 })
    const { [`${name}_count`]: lately, microseconds = 0 } = growth.rates
    return {
      ...growth.details(counters, 'node_stats'),
      [`${name}_avg_time`]: meanMs(tookMs, count),
      // Despite its name, this is the mean between the last two samples (RabbitMQ).
      [`${name}_avg_time_details`]: {
        rate: lately === undefined ? growth.unknown : meanMs(microseconds / 1000, lately),
      },
    }
  }
  return { ...ofSort('read', reads), ...ofSort('write', writes), ...ofSort('sync', syncs) }
}

function meanMs(tookMs: number, count: number): number {
  return count === 0 ? 0 : Math.round((tookMs / count) * 1000) / 1000
}
