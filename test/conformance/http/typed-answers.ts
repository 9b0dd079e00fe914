// The fields that clients in typed languages decode, and the type that each insists on: one of another type makes the whole answer
// unreadable to them. Absent fields and null are taken everywhere, but for ports.
export type FieldType = 'whole' | 'number' | 'text' | 'flag' | 'texts' | 'object' | 'objects' | 'port'

const types = (type: FieldType, names: string): Readonly<Record<string, FieldType>> =>
  Object.fromEntries(names.split(' ').map((name) => [name, type]))

const COUNTS = types('whole', 'messages messages_ready messages_unacknowledged')
const DETAILS = types('object', 'messages_details messages_ready_details messages_unacknowledged_details')
const PAGE = types('whole', 'page page_count page_size filtered_count item_count total_count')

/** As the Go client rabbit-hole has them, by which Terraform's provider, the topology operator and many exporters ask. */
export const TYPED = {
  overview: {
    ...types('text', 'management_version rabbitmq_version erlang_version erlang_full_version node'),
    ...types('objects', 'exchange_types listeners contexts'),
    ...types('object', 'message_stats queue_totals object_totals'),
  },
  listener: { ...types('text', 'node protocol ip_address'), port: 'port' },
  context: { ...types('text', 'node description path'), port: 'port' },
  node: {
    ...types('text', 'name type'),
    ...types('flag', 'running mem_alarm disk_free_alarm'),
    ...types('whole', 'fd_used fd_total proc_used proc_total mem_used mem_limit disk_free disk_free_limit run_queue'),
    ...types('whole', 'processors uptime connection_created connection_closed channel_created queue_declared'),
    ...types('objects', 'exchange_types auth_mechanisms applications contexts cluster_links'),
    partitions: 'texts',
  },
  queue: {
    ...types('text', 'name type vhost node state policy exclusive_consumer_tag'),
    ...types('flag', 'durable auto_delete exclusive'),
    ...types('whole', 'memory consumers message_bytes message_bytes_persistent message_bytes_ram message_bytes_ready'),
    ...types('whole', 'message_bytes_unacknowledged messages_persistent messages_ram'),
    ...types('object', 'arguments garbage_collection message_stats backing_queue_status effective_policy_definition'),
    ...COUNTS,
    ...DETAILS,
    consumer_utilisation: 'number',
    consumer_details: 'objects',
  },
  page: { ...PAGE, items: 'objects' },
  exchange: {
    ...types('text', 'name vhost type'),
    ...types('flag', 'durable auto_delete internal'),
    arguments: 'object',
    incoming: 'objects',
    outgoing: 'objects',
    message_stats: 'object',
  },
  binding: {
    ...types('text', 'source vhost destination destination_type routing_key properties_key'),
    arguments: 'object',
  },
  connection: {
    ...types('text', 'name node state type host peer_host peer_cert_subject ssl_protocol protocol user vhost'),
    ...types('whole', 'channels timeout frame_max recv_oct send_oct recv_cnt send_cnt send_pend connected_at'),
    ssl: 'flag',
    port: 'port',
    peer_port: 'port',
    client_properties: 'object',
    recv_oct_details: 'object',
  },
  channel: {
    ...types('text', 'name user vhost node idle_since'),
    ...types('whole', 'number prefetch_count consumer_count messages_unacknowledged messages_unconfirmed'),
    ...types('whole', 'messages_uncommitted acks_uncommitted'),
    confirm: 'flag',
    transactional: 'flag',
    connection_details: 'object',
  },
  consumer: {
    ...types('object', 'arguments channel_details queue'),
    ack_required: 'flag',
    active: 'flag',
    exclusive: 'flag',
    consumer_tag: 'text',
    prefetch_count: 'whole',
  },
  channelDetails: { ...types('text', 'connection_name name node peer_host user'), number: 'whole', peer_port: 'port' },
  vhost: {
    ...types('text', 'name description default_queue_type'),
    ...COUNTS,
    ...DETAILS,
    recv_oct: 'whole',
    send_oct: 'whole',
    tracing: 'flag',
    tags: 'texts',
    cluster_state: 'object',
  },
  user: { ...types('text', 'name password_hash hashing_algorithm'), tags: 'texts' },
  policy: {
    ...types('text', 'vhost pattern apply-to name'),
    priority: 'whole',
    definition: 'object',
  },
  permission: types('text', 'user vhost configure write read'),
  topicPermission: types('text', 'user vhost exchange write read'),
  flag: types('text', 'name desc state stability provided_by'),
  rates: types('number', 'rate'),
} satisfies Readonly<Record<string, Readonly<Record<string, FieldType>>>>

/** Fields of another type than clients expect: `queue.messages: "5"`. */
export function mistyped(kind: keyof typeof TYPED, value: unknown): readonly string[] {
  if (!isObject(value)) return [`${kind}: ${JSON.stringify(value)}`]
  const wrong = Object.entries(TYPED[kind]).filter(([name, type]) => !fits(type, value[name]))
  return wrong.map(([name]) => `${kind}.${name}: ${JSON.stringify(value[name])}`)
}

function fits(type: FieldType, value: unknown): boolean {
  if (value === undefined) return true
  if (type === 'port') return /^\d+$/.test(String(value))
  if (value === null) return true
  switch (type) {
    case 'whole':
      return Number.isSafeInteger(value)
    case 'number':
      return typeof value === 'number'
    case 'text':
      return typeof value === 'string'
    case 'flag':
      return typeof value === 'boolean'
    case 'texts':
      return Array.isArray(value) && value.every((one) => typeof one === 'string')
    case 'objects':
      return Array.isArray(value) && value.every(isObject)
    default:
      return isObject(value)
  }
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
