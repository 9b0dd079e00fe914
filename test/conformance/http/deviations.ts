// Where Warren deliberately responds differently from RabbitMQ 3.10 or 4.2, and why. Any other difference is a fault.
import { type Difference, differences } from './differences.ts'
import type { HttpAnswer } from './play.ts'
import { type Release, readAnswers } from './recorded.ts'

export interface Deviation {
  readonly why: string
  /** Undefined: of all requests. */
  readonly request?: RegExp
  readonly at: RegExp
  /** Undefined: from both releases. */
  readonly from?: Release
}

/** Responses that RabbitMQ 4 has changed or removed, and that programs written for 3.x rely on. */
const KEPT_FROM_3: readonly Deviation[] = [
  { why: 'Allow is sent only with OPTIONS and status 405', at: /^headers\.allow$/ },
  {
    why: 'a failed login keeps its reason and its challenge',
    request: /^GET \/whoami as/,
    at: /^(?:headers\.www-authenticate|body\.reason)$/,
  },
  { why: 'the UAA fields of /auth remain', request: /^GET \/auth as/, at: /^body\.\w*uaa\w*$/ },
  {
    why: 'errors about a missing queue, exchange, node or user keep their status and text',
    request:
      /^POST \/(?:exchanges\/%2F\/nope\/publish|queues\/%2F\/nope\/get|vhosts\/%2F\/start\/nope|definitions .*"vhost":"nope"|users\/bulk-delete \{"users":\["nobody)/,
    at: /./,
  },
  { why: 'policy errors are escaped for HTML', request: /^PUT \/policies\/%2F\/p2/, at: /^body\.reason$/ },
  { why: 'mirrored queues remain', request: /"(?:cancel_)?sync"|node-is-mirror-sync-critical/, at: /./ },
  {
    why: 'fields of mirrored queues, lazy queues and global prefetch remain',
    at: /\.(?:recoverable_slaves|backing_queue_status|global_prefetch_count)$/,
  },
  { why: 'a queue without statistics has the state "live"', request: /disable_stats=true/, at: /\.state$/ },
  {
    why: 'no queue type is recorded that the vhost or the client did not set',
    at: /\.(?:default_queue_type|arguments\.x-queue-type)$/,
  },
  {
    why: 'one missing protocol is a string, and the protocol is repeated',
    request: /protocol-listener/,
    at: /^body\.(?:missing|protocol)$/,
  },
  {
    why: 'the aliveness test sends a message through a queue of its own',
    request: /^GET \/(?:overview|queues\?|queues\/detailed|definitions|exchanges\/%2F\/amq.default)/,
    at: /^body\.(?:length|total_count|queues\.length|object_totals\.queues|message_stats\.(?:publish\w*|deliver_get|get_no_ack))$/,
  },
]

const FROM_4: readonly Deviation[] = [
  ...KEPT_FROM_3,
  {
    why: 'every list honours `columns`',
    request: /^GET \/(?:vhosts|deprecated-features\S*)\?columns=/,
    at: /^body\[\]\.\w+$/,
  },
  {
    why: 'the deprecated feature of the management agent does not exist',
    request: /^GET \/deprecated-features\?/,
    at: /^body(?:\.length|\[\w+\])$/,
  },
  {
    why: 'there is no exchange amq.rabbitmq.log',
    request: /^GET \/(?:exchanges|overview)/,
    at: /^body(?:\[amq\.rabbitmq\.log\]|\.(?:length|filtered_count|page_count|total_count|reason|object_totals\.exchanges))$/,
  },
  {
    why: 'an export has the fields of 3.x, and metadata only for a vhost that has some',
    request: /^GET \/definitions/,
    at: /^body\.(?:rabbitmq_definition_format|original_\w+|explanation|metadata|description|limits|policies\[\]\.vhost|parameters\[op\]|vhosts\[\]\.(?:description|metadata|tags))$/,
  },
  { why: 'whoami has only the name and the tags', at: /^body\.is_internal_user$/ },
  { why: 'there is no ANONYMOUS mechanism', at: /\.auth_mechanisms\[(?:\]\.name|ANONYMOUS\])/ },
  { why: 'a cluster without tags has no parameter for them', at: /^body\.global_parameters\[cluster_tags\]$/ },
  { why: 'the version of OpenSSL is shown only in the overview', request: /^GET \/nodes/, at: /\.crypto_lib_version$/ },
  { why: 'more messages stay in memory', at: /^body\.(?:message\w+_ram|message_stats\.disk_reads)$/ },
  {
    why: 'cleared limits leave no parameter, so setting them creates one',
    request: /^PUT \/parameters\/vhost-limits.*50/,
    at: /^status$/,
  },
  { why: 'the reported version is 3.13', request: /^GET \/version/, at: /^body$/ },
  { why: 'an owner is shown in lists too', request: /^GET \/queues\?columns=name,owner/, at: /\.owner_pid_details$/ },
]

export const DEVIATIONS: readonly Deviation[] = [
  ...FROM_4.map((deviation): Deviation => ({ ...deviation, from: '4.2' })),
  { why: 'an error also names the line of invalid JSON, or the object of a refused import', at: /^body\.detail$/ },
  {
    why: 'what a consumer holds is shown as well',
    request: /^GET \/(?:consumers|channels)/,
    at: /(?:^body\[\]|consumer_details\[\])\.messages_unacknowledged$/,
  },
  {
    why: "a consumer's rates are shown as well",
    request: /^GET \/channels/,
    at: /consumer_details\[\]\.message_stats$/,
  },
  {
    why: 'numbers of the Erlang machine, its database and its files have no counterpart',
    at: /\.(?:reductions|garbage_collection|gc_\w+|context_switches|io_\w+|mnesia_\w+|msg_store_\w+|queue_index_\w+|ra_open_file_metrics|metrics_gc_queue_length)(?:_details)?$/,
  },
  {
    why: 'no policy is an empty object, not an empty list',
    request: /disable_stats=true/,
    at: /\.effective_policy_definition$/,
  },
  {
    why: 'a get with a negative count is refused, not tried',
    request: /^GET \/overview/,
    at: /\.message_stats\.get_empty$/,
  },
  { why: 'a queue is one piece in memory', at: /\.backing_queue_status\.\w+$/ },
  { why: 'memory has other parts', request: /\/memory/, at: /^body\.memory\.\w+$/ },
  { why: 'a node also shows the load of its threads', request: /^GET \/nodes/, at: /\.threads$/ },
  {
    why: 'a node has other programs, files and ports',
    at: /\.(?:applications|log_files|config_files|enabled_plugins)(?:\.length|\[.*)$/,
  },
  { why: 'RABBIT-CR-DEMO is not there', at: /\.auth_mechanisms(?:\.length|\[RABBIT-CR-DEMO\])$/ },
  {
    why: 'options of sockets are not shown',
    at: /\.(?:listeners|contexts)\[\]\.(?:socket_opts|cowboy_opts|ip|ip_address|node|ssl_opts)\b/,
  },
  {
    why: 'the ports that are there differ',
    request: /-listener\//,
    at: /^body\.(?:ports|protocols)(?:\.length|\[\])$/,
  },
  { why: 'history is kept for a day for the cluster and an hour for queues', at: /\.sample_retention_policies\./ },
  { why: 'how long the oldest message has waited is shown as well', at: /\.oldest_message_age_seconds$/ },
  { why: 'nacked and refused publishes are counted as well', at: /\.message_stats\.(?:nack|refuse)(?:_details)?$/ },
  { why: 'who made something is not recorded', request: /exchanges/, at: /\.user_who_performed_action$/ },
  {
    why: 'the times of the last publish and the last delivery replace idle_since',
    at: /\.(?:idle_since|last_publish_at|last_delivery_at|activity_known_since|idle_seconds)$/,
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
  { why: "a consumer's rates are shown as well", request: /^GET \/consumers/, at: /^body\[\]\.message_stats$/ },
  { why: 'deletion protection is shown as in RabbitMQ 4', at: /\.protected_from_deletion$/ },
  { why: 'when a user came last is shown as well', request: /^GET \/users/, at: /\.last_login$/ },
  { why: "exchange types of RabbitMQ's plugins are built in", at: /\.exchange_types\.length$/ },
  { why: 'the web pages have no extensions', request: /^GET \/extensions/, at: /^body\.length$/ },
  { why: 'the feature flags are of Warren', request: /^GET \/feature-flags/, at: /^body\.length$/ },
  {
    why: '404, 401 or a reason, where RabbitMQ crashes or makes something up',
    request:
      /^(?:GET \/nodes\/nope|GET \/connections\/nope\/channels|POST \/bindings\/.* xx$|POST \/definitions \{"queues":5|DELETE \/connections\/username\/guest as bob|POST .*"count":-1)/,
    at: /./,
  },
  { why: 'no more columns than were asked for', request: /columns=node,object_totals/, at: /^body\.object_totals\./ },
  {
    why: 'what a definition leaves out has its usual value',
    request: /^POST \/definitions \{"queues":\[\{"name":"dq","vhost":"\/"\}/,
    at: /./,
  },
  { why: 'the hash of the arguments is another one', request: /^POST \/bindings/, at: /^headers\.location$/ },
  {
    why: 'what is wrong with a pattern or a value is said in other words',
    request: /^PUT \/policies\/%2F\/fp/,
    at: /^body\.reason$/,
  },
  {
    why: 'the cluster has no parameter internal_cluster_id',
    at: /^body\.global_parameters(?:\.length|\[internal_cluster_id\])$/,
  },
  {
    why: 'limits that were cleared leave no empty parameter',
    request: /definitions|parameters\/vhost-limits/,
    at: /^body(?:\.parameters)?(?:\.length|\[(?:limits)?\])/,
  },
]

/** RabbitMQ 4.2 is the reference: a difference from 3.10 does not count where Warren responds as 4.2 does. */
export function differencesFrom(
  release: Release,
  ours: readonly HttpAnswer[],
  theirs = readAnswers(release),
): readonly Difference[] {
  const found = differences(theirs, ours)
  if (release === '4.2') return found
  const fromNewer = differences(readAnswers('4.2'), ours)
  const changed = differences(theirs, readAnswers('4.2'))
  const isAmong = (list: readonly Difference[], { request, at }: Difference): boolean =>
    list.some((one) => one.request === request && (isWithin(at, one.at) || isWithin(one.at, at)))
  return found.filter((one) => isAmong(fromNewer, one) || !isAmong(changed, one))
}

function isWithin(inner: string, outer: string): boolean {
  return inner.startsWith(outer) && !/\w/.test(inner.charAt(outer.length))
}

export function unmeant(found: readonly Difference[], release: Release): readonly Difference[] {
  return found.filter((one) => !DEVIATIONS.some((deviation) => covers(deviation, one, release)))
}

export function covers({ request, at, from }: Deviation, difference: Difference, release: Release): boolean {
  return (from ?? release) === release && at.test(difference.at) && (request?.test(difference.request) ?? true)
}
