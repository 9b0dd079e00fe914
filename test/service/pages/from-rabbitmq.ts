// The pages for the operator of a RabbitMQ. Debian's RabbitMQ runs on one machine, and Warren on clean ones.
import assert from 'node:assert/strict'
import { connect } from 'amqplib'
import { Machine, type Site } from '../machine.ts'
import { ADD_ADMIN, bodiesOf, PASSWORD, publish } from '../service.ts'
import { declare, expectOutput } from './expectations.ts'
import type { Scenario, Stage } from './scenario.ts'
import { bootWithService, onEach } from './three-nodes.ts'

const EVERYTHING = { vhost: '/', configure: '.*', write: '.*', read: '.*' }
const DEFINITIONS = {
  vhosts: [{ name: '/' }],
  users: [
    { name: 'admin', password: PASSWORD, tags: 'administrator' },
    { name: 'till', password: 'the-password-of-till', tags: '' },
  ],
  permissions: ['admin', 'till'].map((user) => ({ user, ...EVERYTHING })),
  queues: [{ name: 'orders', vhost: '/', durable: true, auto_delete: false, arguments: {} }],
  exchanges: [{ name: 'unrouted', vhost: '/', type: 'fanout', durable: true, internal: true, arguments: {} }],
}
/** Each kind of file has a setting that shows in the listeners or the users. */
const RABBITMQ_FILES = {
  'rabbitmq.conf': 'listeners.tcp.default = 5672\nmanagement.tcp.port = 15672\nmqtt.listeners.tcp.1 = 1883\n',
  'conf.d/10-definitions.conf': 'load_definitions = /etc/rabbitmq/definitions.json\n',
  'conf.d/20-listeners.conf': 'listeners.tcp.local = 127.0.0.1:5673\nmqtt.listeners.tcp.1 = 127.0.0.1:1884\n',
  'conf.d/30-log.conf': 'log.dir = /var/log/rabbitmq\nlog.file = broker.log\n',
  'advanced.config': '[{rabbitmq_stomp, [{tcp_listeners, [{"127.0.0.1", 61614}]}]}].\n',
  enabled_plugins: '[rabbitmq_management,rabbitmq_mqtt,rabbitmq_stomp].\n',
  'definitions.json': JSON.stringify(DEFINITIONS),
}
/** Prints the sockets on which a user listens, as the kernel has them. All interfaces are `*`, in IPv4 and IPv6. */
const listenersOf = (user: string): string =>
  `awk -v uid="$(id -u ${user})" '$4 == "0A" && $8 == uid { sub(/^0+:/, "*:", $2); print $2 }' /proc/net/tcp* | sort -u`
/** Only Erlang has a port mapper, on port 4369. */
const PORT_MAPPER = /^.*:1111\n/gm
/** 5671, 15671 and 15691 on all interfaces. */
const TLS_PORTS = /^\*:(?:1627|3D37|3D4B)\n/gm

/** The pages share the RabbitMQ, which takes long to install. */
let rabbitmq: Promise<Machine> | undefined

export const FROM_RABBITMQ: readonly Scenario[] = [
  { page: 'from-rabbitmq.md', play: goToProduction },
  { page: 'migration.md', play: migrate },
]

async function installRabbitmq(site: Site): Promise<Machine> {
  const machine = await Machine.boot(site, 'old-1')
  await machine.run(`apt-get update -qq && apt-get install -qq --no-install-recommends curl rabbitmq-server
    mkdir -p /etc/rabbitmq/conf.d`)
  for (const [name, text] of Object.entries(RABBITMQ_FILES)) await machine.write(`/etc/rabbitmq/${name}`, text)
  await machine.run(`chown -R rabbitmq: /etc/rabbitmq && chmod -R go= /etc/rabbitmq
    systemctl start rabbitmq-server
    rabbitmqctl add_user late 'added after the start' && rabbitmqctl set_permissions late '.*' '.*' '.*'`)
  return machine
}

async function goToProduction({ site, reader }: Stage): Promise<void> {
  rabbitmq ??= installRabbitmq(site)
  const boot = (host: Machine['host']): Promise<Machine> => Machine.boot(site, host)
  const [old, ...nodes] = await Promise.all([rabbitmq, boot('node-1'), boot('node-2'), boot('node-3')])
  const [one, two, three] = nodes
  try {
    reader.machines = [old]
    await reader.type(1)
    await old.run('cp -p rabbitmq.tar /srv/shared/')
    await one.run('mv /srv/shared/rabbitmq.tar .')
    reader.machines = nodes
    await reader.type(2)
    await one.run('mv node-2.tar node-3.tar /srv/shared/')
    await onEach([two, three], 'mv /srv/shared/$(hostname).tar .')
    await reader.type(4, { replace: { $ADMIN: `admin:${PASSWORD}`, $PASSWORD: PASSWORD } })

    await expectSameService(old, three, await one.run('cat ca.pem'))
    const copies = await one.run('find . -type f -name "*.tar" -o -type f -name "*.json"')
    assert.equal(copies, '', 'no password hash is left behind')
    assert.equal(await two.run('find * -type f'), '', 'no secret is left behind')
    await assert.rejects(one.run('curl -sf --cacert ca.pem https://node-2:15691/metrics'), 'the metrics need a login')
    assert.match(await one.run('ctl list_backup /var/backups/warren.backup'), /orders/)
    assert.match(await one.run('systemctl list-timers warren-backup.timer'), /warren-backup\.service/)
    assert.match(await one.run('warren --check'), /^Differs from RabbitMQ: the default of mqtt\.durable_queue_type/m)
    await two.run('test -s /var/log/warren/broker.log')
    assert.match(await one.run('ctl list_exchanges name'), /^unrouted$/m)
    await one.run('test -s /usr/lib/warren/dist/manual/from-rabbitmq.md')

    assert.equal(await two.run("stat --format '%a %U:%G' /etc/warren"), '2750 root:warren\n')
    await two.run('ctl rabbitmq-plugins enable rabbitmq_stream && systemctl restart warren')
    await two.run('ctl check_port_listener 5552')
  } finally {
    for (const machine of nodes) await machine.destroy()
  }
}

/** The node has RabbitMQ's listeners besides those for TLS, and its users, permissions and queues. */
async function expectSameService(old: Machine, machine: Machine, ca: string): Promise<void> {
  const listeners = (await old.run(listenersOf('rabbitmq'))).replace(PORT_MAPPER, '')
  assert.equal(listeners.match(/^0100007F:/gm)?.length, 3, `three listeners are bound to 127.0.0.1:\n${listeners}`)
  const own = await machine.run(listenersOf('warren'))
  assert.equal(own.match(TLS_PORTS)?.length, 3, own)
  assert.equal(own.replace(TLS_PORTS, ''), listeners)
  for (const list of ['list_users', 'list_permissions']) {
    const rows = await machine.run(`ctl ${list} -s | grep -v ^prometheus | sort`)
    assert.equal(rows, await old.run(`rabbitmqctl ${list} -s | sort`))
  }
  for (const login of ['till:the-password-of-till', 'late:added%20after%20the%20start'])
    await (await connect(`amqps://${login}@${machine.address}`, { ca, servername: machine.host })).close()
  await assert.rejects(machine.run('ctl authenticate_user guest guest'))
  assert.deepEqual(await bodiesOf(machine.address, 'orders'), [])
}

async function migrate({ site, reader }: Stage): Promise<void> {
  rabbitmq ??= installRabbitmq(site)
  const [old, machine] = await Promise.all([rabbitmq, bootWithService(site, 'new-2')])
  reader.machines = [machine, old]
  await machine.run(ADD_ADMIN)
  await declare(old, 'jobs')
  await publish(old.address, ['orders'], 'from RabbitMQ')
  const typing = { replace: { 'admin@': `admin:${PASSWORD}@` } }

  await reader.type(2, typing)
  await expectOutput(machine, 'ctl migrate status', /Nothing is left/)
  await reader.type(2)
  assert.doesNotMatch(await old.run('rabbitmqctl list_users'), /warren-migration/)
  assert.deepEqual(await bodiesOf(machine.address, 'orders'), ['from RabbitMQ'])

  await reader.type(1, typing)
  const awaitEnd = "until ctl migrate status | grep 'Nothing is left'; do sleep 1; done"
  await reader.type(1, { replace: { '# Point the clients at RabbitMQ again, then:': awaitEnd } })
  assert.deepEqual(await bodiesOf(old.address, 'orders'), ['from RabbitMQ'])
  await machine.destroy()
}
