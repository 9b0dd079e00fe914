/** connection.start and its server properties. Clients enable features according to the capabilities. */
import { ByteWriter, bool, encodeMethodFrame, type FieldTable, longstr } from '@warren/codec'
import type { BrokerConfig } from '@warren/session'

const CAPABILITIES = [
  'publisher_confirms',
  'exchange_exchange_bindings',
  'basic.nack',
  'consumer_cancel_notify',
  'connection.blocked',
  'consumer_priorities',
  'authentication_failure_close',
  'per_consumer_qos',
  'direct_reply_to',
]

/** The latest frame of each broker. It is the same for nearly all connections, and encoding it is slow. */
const START_FRAMES = new WeakMap<BrokerConfig, { clusterName: string; mechanisms: string; frame: Buffer }>()

/** The encoded connection.start. The caller must not change it. */
export function startFrame(config: BrokerConfig, clusterName: string, mechanisms: string): Buffer {
  const latest = START_FRAMES.get(config)
  if (latest?.clusterName === clusterName && latest.mechanisms === mechanisms) return latest.frame
  const writer = new ByteWriter()
  encodeMethodFrame(
    {
      kind: 'connection.start',
      versionMajor: 0,
      versionMinor: 9,
      serverProperties: serverProperties(config, clusterName),
      mechanisms,
      locales: 'en_US',
    },
    0,
    writer,
  )
  const frame = writer.toBuffer()
  START_FRAMES.set(config, { clusterName, mechanisms, frame })
  return frame
}

function serverProperties(config: BrokerConfig, clusterName: string): FieldTable {
  return [
    {
      name: 'capabilities',
      value: { type: 'table', value: CAPABILITIES.map((name) => ({ name, value: bool(true) })) },
    },
    { name: 'cluster_name', value: longstr(clusterName) },
    { name: 'copyright', value: longstr(config.copyright) },
    { name: 'information', value: longstr(config.information) },
    { name: 'platform', value: longstr(config.platform) },
    { name: 'product', value: longstr(config.product) },
    { name: 'product_name', value: longstr(config.ownProduct) },
    { name: 'product_version', value: longstr(config.ownVersion) },
    { name: 'version', value: longstr(config.version) },
  ]
}
