/**
 * Every setting of a node, once: the parser, the command line, the environment and the reference page (CONFIG.md) all
 * come from this table. File keys are RabbitMQ's where the meaning is the same.
 */

import type { QueueType } from '@warren/model'
import { RABBITMQ_VERSION } from '../version.ts'
import { formationSettings } from './cluster/formation-settings.ts'
import { interNodeTlsSettings } from './cluster/inter-node-tls.ts'
import { partitionSettings } from './cluster/partition-settings.ts'
import { backendSettings } from './login/backend-settings.ts'
import { httpBackendSettings } from './login/http-settings.ts'
import { ldapSettings } from './login/ldap-settings.ts'
import { loginSettings } from './login/login-settings.ts'
import { oauth2Settings } from './login/oauth2-settings.ts'
import { singleSignOnSettings } from './login/single-sign-on-settings.ts'
import { family, optional, single } from './setting.ts'
import { BOOLEAN, nodeName, oneOf, PORT, text, wholeNumber, withWords } from './setting-type.ts'
import { firstBootSettings } from './settings/first-boot-settings.ts'
import { httpAnswerSettings } from './settings/http-answer-settings.ts'
import { limitSettings } from './settings/limit-settings.ts'
import { logSettings } from './settings/log-settings.ts'
import { managementSettings } from './settings/management-settings.ts'
import { resourceSettings } from './settings/resource-settings.ts'
import { tracingSettings } from './settings/tracing-settings.ts'
import { tlsPortSettings } from './tls/tls-ports.ts'
import { HOST, LISTENER } from './values/address.ts'
import { binaryByteCount, byteCount, duration } from './values/amount.ts'
import { RELEASE } from './values/release.ts'

const LOCATORS = {
  'client-local': 'client-local',
  'min-masters': 'min-masters',
  balanced: 'min-masters',
  random: 'random',
} as const
const MIB = 1024 ** 2

/** The table. `ownHost` is this machine's name, as names of nodes have it. */
export function settingsTable(ownHost: string) {
  return {
    ...identitySettings(ownHost),
    ...listenerSettings(),
    ...managementSettings(),
    ...httpAnswerSettings(),
    ...tlsPortSettings(),
    ...protocolSettings(),
    ...loginSettings(),
    ...backendSettings(),
    ...httpBackendSettings(),
    ...oauth2Settings(),
    ...singleSignOnSettings(),
    ...ldapSettings(),
    ...limitSettings(),
    ...firstBootSettings(),
    ...clusterSettings(),
    ...partitionSettings(),
    ...formationSettings(),
    ...interNodeTlsSettings(),
    ...resourceSettings(),
    ...logSettings(),
    ...tracingSettings(),
  }
}

export type SettingsTable = ReturnType<typeof settingsTable>

function identitySettings(ownHost: string) {
  return {
    nodeName: optional({
      type: nodeName(ownHost),
      defaultText: 'rabbit@ and the short name of the machine',
      text: 'Name of the node, unique in its cluster. The part after the @ has to resolve on the other members.',
      flag: '--name <node>',
      environment: ['WARREN_NAME', 'RABBITMQ_NODENAME'],
    }),
    dataDirectory: optional({
      type: text('a directory', '/var/lib/warren/rabbit@localhost'),
      defaultText: '.warren/ and the node name, below the working directory',
      text: 'Where messages, metadata and the identity of the node live. One node a directory.',
      flag: '--data-dir <directory>',
      environment: ['WARREN_DATA_DIR'],
    }),
    configFile: optional({
      type: text('a file name', '/etc/warren/warren.conf'),
      defaultText: 'no file',
      text: 'File with the keys of this page, `key = value` on each line.',
      flag: '--config <file>',
      environment: ['WARREN_CONFIG'],
    }),
    cookieFile: optional({
      type: text('a file name', '/var/lib/warren/.erlang.cookie'),
      defaultText: '.erlang.cookie in the home directory',
      text: 'The secret that all nodes and command line users of a cluster share; mode 0400 or 0600. Made when it is absent.',
      flag: '--cookie-file <file>',
      environment: ['WARREN_COOKIE_FILE', 'RABBITMQ_COOKIE_FILE'],
    }),
    pidFile: optional({
      type: text('a file name', '/run/warren/warren.pid'),
      defaultText: 'none',
      text: 'File to which the node writes its process id, for `ctl wait` and `ctl stop`. It is removed when the node exits.',
      flag: '--pid-file <file>',
      environment: ['WARREN_PID_FILE', 'RABBITMQ_PID_FILE'],
    }),
    keepsPidFile: single({
      type: withWords(BOOLEAN, { 1: true, yes: true, 0: false, no: false }),
      default: false,
      text: 'Keeps the PID file when the node exits.',
      environment: ['RABBITMQ_KEEP_PID_FILE_ON_EXIT'],
    }),
    cookie: optional({
      type: text('the secret', 'SHAREDBYALL'),
      defaultText: 'what is in the cookie file',
      text: 'That secret itself. It is written into the cookie file when that is absent; a cookie file that is named and there counts more.',
      environment: ['RABBITMQ_ERLANG_COOKIE'],
      isSecret: true,
    }),
  }
}

function listenerSettings() {
  return {
    amqpPort: optional({
      type: PORT,
      defaultText: '5672, or what listeners.tcp says',
      text: 'Port for AMQP clients; 0 takes any free one. Takes the place of all listeners.tcp in the file.',
      flag: '--amqp-port <port>',
      environment: ['WARREN_AMQP_PORT', 'RABBITMQ_NODE_PORT'],
    }),
    amqpHost: optional({
      type: HOST,
      defaultText: 'every interface, or what listeners.tcp says',
      text: 'Address for AMQP clients. Takes the place of the addresses of all listeners.tcp in the file.',
      flag: '--amqp-host <address>',
      environment: ['WARREN_AMQP_HOST', 'RABBITMQ_NODE_IP_ADDRESS'],
    }),
    tcpListeners: family({
      key: 'listeners.tcp',
      memberName: 'name',
      type: LISTENER,
      defaultText: '5672 on every interface',
      text: 'Ports, with or without addresses, for AMQP clients: `listeners.tcp.default = 5672`, `listeners.tcp.1 = 127.0.0.1:5672`. `listeners.tcp = none` opens no port.',
    }),
    isProxied: single({
      key: 'proxy_protocol',
      type: BOOLEAN,
      default: false,
      text: 'Whether a load balancer in front of the ports for AMQP clients says whom it speaks for, by the PROXY protocol, version 1 or 2. Clients that come without it are then turned away.',
    }),
    clusterPort: optional({
      key: 'distribution.listener.port_range.min',
      type: PORT,
      defaultText: 'the AMQP port + 20000',
      text: 'Port for the other nodes and for ctl; 0 takes any free one.',
      flag: '--cluster-port <port>',
      environment: ['WARREN_CLUSTER_PORT', 'RABBITMQ_DIST_PORT'],
    }),
    clusterHost: optional({
      key: 'distribution.listener.interface',
      type: HOST,
      defaultText: 'every interface',
      text: 'Address that the port for nodes and ctl is opened on.',
      flag: '--cluster-host <address>',
      environment: ['WARREN_CLUSTER_HOST'],
    }),
  }
}

function protocolSettings() {
  return {
    heartbeatSeconds: single({
      key: 'heartbeat',
      type: duration('s', 0, 65535, 60),
      default: 60,
      unit: 'seconds',
      text: 'Heartbeat timeout suggested to clients; 0 suggests none.',
    }),
    frameMax: single({
      key: 'frame_max',
      type: withWords(binaryByteCount(4096, MIB, '131072'), { 0: MIB }),
      default: 131072,
      unit: 'bytes',
      text: 'Largest frame that a client may send and get.',
    }),
    channelMax: single({
      key: 'channel_max',
      aliases: ['max_channels_per_connection'],
      type: withWords(wholeNumber(1, 65535, 2047), { 0: 65535 }),
      default: 2047,
      text: 'Channels at most on one connection.',
    }),
    messageBytesMax: single({
      key: 'max_message_size',
      type: byteCount(1, 512 * MIB, '134217728'),
      default: 128 * MIB,
      unit: 'bytes',
      text: 'Largest message body. A larger one closes the channel with 406.',
    }),
    handshakeTimeoutMs: single({
      key: 'handshake_timeout',
      type: withWords(duration('ms', 100, 600_000, 10_000), { infinity: 600_000 }),
      default: 10_000,
      unit: 'milliseconds',
      text: 'Time a client has from connecting to an open connection.',
    }),
    consumerTimeoutMs: single({
      key: 'consumer_timeout',
      type: withWords(duration('ms', 1, 1e12, 1_800_000), { infinity: undefined, undefined }),
      default: 1_800_000,
      unit: 'milliseconds',
      text: 'Time that a delivery may stay unacknowledged before its channel is closed with 406.',
    }),
    defaultQueueType: single<QueueType>({
      key: 'default_queue_type',
      type: oneOf(
        { classic: 'classic', rabbit_classic_queue: 'classic', quorum: 'quorum', rabbit_quorum_queue: 'quorum' },
        'quorum',
      ),
      default: 'classic',
      text: 'Type of queues that are declared without one, where the vhost names none. Exclusive, auto-delete and transient queues are classic whatever it says.',
    }),
    reportedVersion: single<string | undefined>({
      key: 'reported_version',
      type: RELEASE,
      default: RABBITMQ_VERSION,
      text: 'Release of RabbitMQ that the node gives itself out as to clients, for some choose by name and version what they do. With `none` it says Warren and its own version.',
    }),
    loopbackUsers: family({
      key: 'loopback_users',
      memberName: 'user',
      type: BOOLEAN,
      defaultText: 'guest',
      text: 'Users who may log in from this machine only. `loopback_users.guest = false` or `loopback_users = none` lets guest in from everywhere.',
    }),
  }
}

function clusterSettings() {
  return {
    clusterName: optional({
      key: 'cluster_name',
      type: text('a name', 'production'),
      defaultText: 'the name of the first node',
      text: 'Name of the cluster, given at its first boot; later `ctl set_cluster_name` changes it.',
    }),
    netTicktimeSeconds: single({
      key: 'net_ticktime',
      type: duration('s', 1, 120, 5),
      default: 5,
      unit: 'seconds',
      text: 'A member that was silent for so long counts as down; one whose process has ended, at once. More is kinder to loaded machines.',
    }),
    queueMasterLocator: single({
      key: 'queue_master_locator',
      aliases: ['queue_leader_locator'],
      type: oneOf(LOCATORS, 'client-local'),
      default: 'client-local' as const,
      text: 'Which node a new queue lives on: the one that its client is connected to, the one that leads the fewest queues, or any. The argument x-queue-master-locator counts more.',
    }),
  }
}
