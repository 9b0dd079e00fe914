/** Recognises the data directories of RabbitMQ, which Warren cannot read. */
import { existsSync, readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { subdirectories } from './data-volume.ts'
import { IDENTITY_FILE } from './stopped-node.ts'

/** Entries of a node's directory: Mnesia's schema, the message stores, Khepri's log and the cluster's members. */
const RABBITMQ_ENTRIES = ['schema.DAT', 'msg_stores', 'msg_store_persistent', 'coordination', 'cluster_nodes.config']
/** RabbitMQ's directory for unpacked plugins is named after the node too, and holds no data. */
const NODE_NAME = /^[^@]+@.+(?<!-plugins-expand)$/

/**
 * The directories of RabbitMQ nodes that a node would start empty beside: in or below its data directory, or in or
 * below one of `others`. There are none once the node has data of its own.
 */
export function findRabbitmqData(dataDirectory: string, others: readonly string[]): readonly string[] {
  if (existsSync(join(dataDirectory, IDENTITY_FILE))) return []
  const places = [dataDirectory, join(dataDirectory, 'mnesia'), ...others]
  return [...new Set(places.flatMap((place) => [place, ...subdirectories(place)]))].filter(hasRabbitmqData)
}

function hasRabbitmqData(directory: string): boolean {
  try {
    return readdirSync(directory).some((name) => RABBITMQ_ENTRIES.includes(name))
  } catch (error) {
    // The directory of a node that ran as another user may be unreadable.
    const isDenied = Error.isError(error) && 'code' in error && error.code === 'EACCES'
    return isDenied && NODE_NAME.test(basename(directory))
  }
}
