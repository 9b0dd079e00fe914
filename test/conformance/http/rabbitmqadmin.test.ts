// The program that a node serves, and RabbitMQ 3.10's own, each through the same commands on one Warren node: both work, and print the same.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

const RABBITMQS = '/usr/bin/rabbitmqadmin' // Of Debian's rabbitmq-server.
const hasPython = spawnSync('python3', ['--version']).status === 0
const hasRabbitmqs = hasPython && existsSync(RABBITMQS)
if (!hasPython) console.log('python3 is not installed here: the tests of rabbitmqadmin are left out')
else if (!hasRabbitmqs)
  console.log("RabbitMQ's rabbitmqadmin is not installed here (Debian: rabbitmq-server): it is left out")

/** Every command, every kind, every format; what one makes a later one takes away. `{file}` is the program's own. */
const COMMANDS = `
declare vhost name=va
declare vhost name=va tracing=true
declare user name=ua password=secret tags=monitoring,policymaker
declare user name=uh password_hash= tags=
declare permission vhost=va user=ua configure=.* write=.* read=.*
declare exchange name=xa type=topic
declare exchange name=xa type=fanout
declare exchange name=xb type=direct durable=false auto_delete=true internal=true arguments={"alternate-exchange":"xa"}
declare queue name=qa
declare queue name=qb durable=false arguments={"x-max-length":10}
declare queue name=qc queue_type=classic
declare queue
declare queue name=qa colour=red
declare nothing name=a
declare binding source=xa destination=qa routing_key=a.*
declare binding source=xa destination=xb destination_type=exchange
declare policy name=pa pattern=^q definition={"max-length":7} priority=2 apply-to=queues
declare policy name=pb pattern=^q definition={"nonsense":7}
declare operator_policy name=oa pattern=^q definition={"max-length":7} apply-to=queues
declare vhost_limit vhost=va name=max-queues value=5
declare parameter component=nonsense name=n value=5
publish routing_key=qa payload=hello
publish exchange=xa routing_key=a.b payload=aGVsbG8= payload_encoding=base64 properties={"delivery_mode":2,"headers":{"h":1}}
publish routing_key=nowhere payload=hello
publish exchange=missing routing_key=a payload=hello
get queue=qa
get queue=qa count=5 ackmode=ack_requeue_true
-f pretty_json get queue=qa ackmode=ack_requeue_false encoding=base64
get queue=qa payload_file={file}
get queue=qb
get queue=missing
list queues
list queues name durable arguments.x-max-length
list queues nonsense
-V va list queues
-V / -S name -R list queues name
-f tsv list queues vhost name type
-f long list queues name durable
-f kvp list queues name durable arguments
-f bash list queues
-f raw_json list queues name
-f pretty_json list queues name durable
-d 3 -f kvp list exchanges
list exchanges
list bindings
list users name tags
list vhosts
list permissions
list parameters
list policies
list operator_policies
list vhost_limits
list connections name
list channels user
list consumers consumer_tag queue.name
list nodes type running
list nothing
show overview
-f tsv show overview rabbitmq_version object_totals.queues
purge queue name=qa
purge queue name=missing
export {file}
import {file}
-V / export {file}
-V / import {file}
delete binding source=xa destination_type=queue destination=qa properties_key=a.%2A
delete queue name=qa
delete queue name=qb
delete queue name=qc
delete queue name=qc
delete exchange name=xb
delete exchange name=xa
delete policy name=pa
delete operator_policy name=oa
delete vhost_limit vhost=va name=max-queues
delete permission vhost=va user=ua
delete user name=ua
delete user name=uh
delete vhost name=va
close connection name=missing
-u ua list queues
help nonsense
nonsense
`
  .trim()
  .split('\n')

let cluster: ProcessCluster
let folder = ''
let port = 0
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'warren-admin-'))
  port = await freePort()
  cluster = await startCluster(1, { joined: false, flags: ['--http-host', '127.0.0.1', '--http-port', String(port)] })
  const served = await fetch(`http://127.0.0.1:${port}/cli/rabbitmqadmin`)
  writeFileSync(join(folder, 'rabbitmqadmin'), await served.text())
})
afterAll(async () => {
  await cluster.close()
  rmSync(folder, { recursive: true, force: true })
})

interface Ran {
  readonly code: number
  readonly printed: string
  readonly complaint: string
}

/** In one process of Python: to start one takes longer than a command. */
function runAll(program: string, runs: readonly (readonly string[])[]): readonly Ran[] {
  const login = ['-H', '127.0.0.1', '-P', String(port)]
  const ran = spawnSync('python3', [join(import.meta.dirname, 'run-admin.py'), program], {
    input: JSON.stringify(runs.map((args) => [...login, ...args])),
    env: { ...process.env, HOME: folder }, // Without a configuration file of whoever runs the test.
    encoding: 'utf8',
    timeout: 60_000,
  })
  if (ran.status !== 0) throw new Error(ran.stderr)
  return JSON.parse(ran.stdout) as readonly Ran[]
}

/** What it printed, by command; wording of what is wrong, and of imports, is each program's own, and exchanges go on counting. */
function playAll(program: string): readonly (readonly [command: string, code: number, printed: string])[] {
  const runs = COMMANDS.map((command) => command.replaceAll('{file}', join(folder, 'file')).split(' '))
  return runAll(program, runs).map(({ code, printed }, index) => [
    COMMANDS[index] ?? '',
    code,
    printed
      .replace(/^(Uploaded definitions).*/, '$1')
      .replace(/(publish_(?:in|out)(?:_details\.rate)?=")[\d.]+/g, '$1n'),
  ])
}

test.runIf(hasRabbitmqs)('both programs do the same', async () => {
  const client = await connect(cluster.node(1).uri)
  const channel = await client.createChannel()
  const { queue } = await channel.assertQueue('watched', { exclusive: true })
  await channel.consume(queue, () => undefined, { consumerTag: 'watcher' })
  const theirs = playAll(RABBITMQS)
  const ours = playAll(join(folder, 'rabbitmqadmin'))
  await client.close()
  expect(ours).toEqual(theirs)
  const refused = theirs.filter(([, code]) => code !== 0).map(([command]) => command)
  expect(refused).toMatchInlineSnapshot(`
    [
      "declare exchange name=xa type=fanout",
      "declare queue",
      "declare queue name=qa colour=red",
      "declare nothing name=a",
      "declare policy name=pb pattern=^q definition={"nonsense":7}",
      "declare parameter component=nonsense name=n value=5",
      "publish exchange=missing routing_key=a payload=hello",
      "get queue=missing",
      "list nothing",
      "purge queue name=missing",
      "delete queue name=qc",
      "close connection name=missing",
      "-u ua list queues",
      "help nonsense",
      "nonsense",
    ]
  `)
})

test.runIf(hasPython)('a node serves a program that declares, publishes, gets, lists and deletes', () => {
  const [file, conf] = [join(folder, 'payload'), join(folder, 'conf')]
  writeFileSync(conf, `[here]\nhostname = 127.0.0.1\nport = ${port}\nformat = tsv\n`)
  const ran = runAll(join(folder, 'rabbitmqadmin'), [
    ['declare', 'queue', 'name=served'],
    ['publish', 'routing_key=served', 'payload=hello'],
    ['get', 'queue=served', `payload_file=${file}`],
    ['-c', conf, '-N', 'here', 'list', 'queues', 'name'],
    ['delete', 'queue', 'name=served'],
    ['delete', 'queue', 'name=served'],
  ])
  expect(ran.map(({ code }) => code)).toEqual([0, 0, 0, 0, 0, 1])
  expect(ran.map(({ printed }) => printed)).toEqual([
    ...['queue declared', 'Message published', expect.stringContaining('payload_bytes')],
    ...['name\nserved', 'queue deleted', ''],
  ])
  expect(readFileSync(file, 'utf8')).toBe('hello')
})
