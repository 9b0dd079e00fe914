// Where Warren means to answer otherwise than RabbitMQ 3.10, and why. Everything else that differs is a fault.
import type { Difference } from './differences.ts'

export interface Deviation {
  readonly why: string
  /** Undefined: of all requests. */
  readonly request?: RegExp
  readonly at: RegExp
}

export const DEVIATIONS: readonly Deviation[] = [
  {
    why: 'numbers of the Erlang machine, its database and its files have no counterpart',
    at: /\.(?:reductions|garbage_collection|gc_\w+|context_switches|io_\w+|mnesia_\w+|msg_store_\w+|queue_index_\w+|ra_open_file_metrics|metrics_gc_queue_length|disk_reads)(?:_details)?$/,
  },
  { why: 'a JSON syntax error also names its line and column', at: /^body\.detail$/ },
  { why: 'a queue is one piece in memory', at: /\.backing_queue_status\.\w+$/ },
  { why: 'memory has other parts', request: /\/memory/, at: /^body\.memory\.\w+$/ },
  {
    why: 'a node has other programs, files and ports',
    at: /\.(?:applications|log_files|config_files|enabled_plugins)(?:\.length|\[\].*)$/,
  },
  { why: 'RABBIT-CR-DEMO is not there', at: /\.auth_mechanisms\.length$/ },
  {
    why: 'options of sockets are not shown',
    at: /\.(?:listeners|contexts)\[\]\.(?:socket_opts|cowboy_opts|ip|ip_address|node|ssl_opts)\b/,
  },
  {
    why: 'the ports that are there differ',
    request: /-listener\//,
    at: /^body\.(?:ports|protocols)(?:\.length|\[\])$/,
  },
  { why: 'history is kept for ten minutes', at: /\.sample_retention_policies\./ },
  { why: 'how long the oldest message has waited is shown as well', at: /\.oldest_message_age_seconds$/ },
  { why: 'there is no service to ask for the end of support', at: /\.release_series_support_status$/ },
  { why: 'whether a node is being drained is shown as well', at: /\.being_drained$/ },
  { why: 'who made something is not recorded', request: /exchanges/, at: /\.user_who_performed_action$/ },
  { why: 'when something was last used is not recorded', at: /\.idle_since$/ },
  {
    why: 'what is counted by channel is not counted by queue',
    request: /queues|vhosts|overview/,
    at: /\.message_stats\.(?:drop_unroutable|return_unroutable|redeliver|confirm|disk_writes|get_empty|get_no_ack|deliver_no_ack)(?:_details)?$/,
  },
  {
    why: 'the queues in the vhosts of the visitor are counted, not their channels',
    request: /overview as bob/,
    at: /\.message_stats\.\w+$/,
  },
  { why: 'null, as in the list of connections, where RabbitMQ has an empty text', at: /\.(?:ssl|peer_cert)_\w+$/ },
  { why: 'a text, not its characters as numbers', request: /^PUT \/(?:topic-)?permissions/, at: /^body\.reason\[\]$/ },
  { why: 'an answer that says what is wrong, where RabbitMQ crashes', request: /"ackmode":"zz"/, at: /./ },
  { why: 'the description and the tags of a vhost that exists stay', request: /^GET \/vhosts/, at: /\.tags\.length$/ },
  {
    why: 'what a consumer holds is shown as well',
    request: /^GET \/(?:consumers|channels)/,
    at: /(?:^body\[\]|consumer_details\[\])\.messages_unacknowledged$/,
  },
  { why: "a consumer's rates are shown as well", request: /^GET \/consumers/, at: /^body\[\]\.message_stats$/ },
  {
    why: "a consumer's rates are shown as well",
    request: /^GET \/channels/,
    at: /consumer_details\[\]\.message_stats$/,
  },
  { why: 'deletion protection is shown as in RabbitMQ 4', at: /\.protected_from_deletion$/ },
  { why: 'when a user came last is shown as well', request: /^GET \/users/, at: /\.last_login$/ },
  { why: "exchange types of RabbitMQ's plugins are built in", at: /\.exchange_types\.length$/ },
  { why: 'the web pages have no extensions', request: /^GET \/extensions/, at: /^body\.length$/ },
  { why: 'the feature flags are of Warren', request: /^GET \/feature-flags/, at: /^body\.length$/ },
  {
    why: '404, 401 or a reason, where RabbitMQ crashes or makes something up',
    request:
      /^(?:GET \/nodes\/nope|GET \/connections\/nope\/channels|GET \/(?:queues|exchanges)\/%2F\/nope\/bindings|POST \/bindings\/.* xx$|POST \/definitions \{"queues":5|DELETE \/connections\/username\/guest as bob|POST .*"count":-1)/,
    at: /./,
  },
  {
    why: 'calls that go through AMQP log in there too',
    request: /^GET \/auth\/attempts/,
    at: /^body(?:\.length|\[\]\.protocol)$/,
  },
  { why: 'no more columns than were asked for', request: /columns=node,object_totals/, at: /^body\.object_totals\./ },
  {
    why: 'what a definition leaves out has its usual value',
    request: /^POST \/definitions \{"queues":\[\{"name":"dq","vhost":"\/"\}/,
    at: /./,
  },
  { why: 'an error also names the line of invalid JSON, or the object of a refused import', at: /^body\.detail$/ },
  {
    why: 'the export of one vhost names its product, as in RabbitMQ 4, so that an import does not translate its policies',
    request: /^GET \/definitions\//,
    at: /^body\.(?:rabbitmq_version|product_name|product_version)$/,
  },
  { why: 'the hash of the arguments is another one', request: /^POST \/bindings/, at: /^headers\.location$/ },
  {
    why: 'what is wrong with a pattern or a value is said in other words',
    request: /^PUT \/policies\/%2F\/fp/,
    at: /^body\.reason$/,
  },
  { why: 'the cluster has no parameter internal_cluster_id', at: /^body\.global_parameters\.length$/ },
  {
    why: 'limits that were cleared leave no empty parameter',
    request: /definitions|parameters\/vhost-limits/,
    at: /^body(?:\.parameters)?(?:\.length|\[\])/,
  },
]

export function unmeant(found: readonly Difference[]): readonly Difference[] {
  return found.filter((one) => !DEVIATIONS.some((deviation) => covers(deviation, one)))
}

export function covers({ request, at }: Deviation, difference: Difference): boolean {
  return at.test(difference.at) && (request === undefined || request.test(difference.request))
}
