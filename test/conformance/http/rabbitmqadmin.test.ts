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
function runAll(program: string, runs: readonly (readonly string[])[], variables = {}): readonly Ran[] {
  const login = ['-H', '127.0.0.1', '-P', String(port)]
  const ran = spawnSync('python3', [join(import.meta.dirname, 'run-admin.py'), program], {
    input: JSON.stringify(runs.map((args) => [...login, ...args])),
    env: { ...process.env, HOME: folder, ...variables }, // Without a configuration file of whoever runs the test.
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

/** An init script in the syntax of version 2, in which every command succeeds. */
const VERSION_2 = `
vhosts declare --name v2 --default-queue-type quorum --description shop
users declare --name u2 --password -secret --tags administrator
declare user --name u3 --password other --hashing-algorithm SHA512 --tags management
--vhost v2 declare permissions --user u2 --configure .* --read .* --write .*
permissions declare --username guest --configure .* --read .* --write .* --vhost v2
--username u2 --password -secret -V v2 queues declare --name qq --type quorum --durable true
-u u3 -p other vhosts list
-V v2 declare queue --name qc --arguments {"x-max-length":5}
streams -V v2 declare --name s --expiration 1D --max-length-bytes 1000000 --arguments {"x-max-age":"1s"}
-V v2 exchanges declare --name x --type topic
-V v2 exchanges bind --source x --destination-type queue --destination qq --routing-key a/b.#
-V v2 declare binding --source x --destination-type queue --destination qq --routing-key a/b.# --arguments {"k":1}
-V v2 bindings delete --source x --destination-type queue --destination qq --routing-key a/b.#
-V v2 policies declare --name p --pattern ^q --apply-to queues --priority -1 --definition {"member-placement-tag":"az"}
-V v2 declare operator_policy --name o --pattern ^q --apply-to queue --definition {"max-length":9}
-V v2 vhost_limits declare --name max-queues --value 50
user_limits declare --user u2 --name max-connections --value 5
global_parameters set --name g --value {"a":1}
-V v2 federation declare_upstream --name up --uri amqp://127.0.0.1:1 --max-hops 2 --ttl 1000
-V v2 shovels declare_amqp091 --name sh --source-uri amqp:///v2 --destination-uri amqp:///v2 --source-queue qc --destination-queue qq
-V v2 shovels delete --name sh
-V v2 queues purge --name qc
definitions export --file {file}
-V v2 queues delete --name qc
-V v2 delete queue --name qc --idempotently
vhosts delete --name v2
import definitions --file {file}`

function runLines(lines: string, variables = {}): readonly Ran[] {
  const runs = lines.trim().replaceAll('{file}', join(folder, 'definitions.json')).split('\n')
  return runAll(
    join(folder, 'rabbitmqadmin'),
    runs.map((line) => line.trim().split(' ')),
    variables,
  )
}

test.runIf(hasPython)('an init script in the syntax of version 2 declares, exports, deletes and imports', () => {
  expect(runLines(VERSION_2).filter(({ code }) => code !== 0)).toEqual([])

  const [queues, streams, exported] = runLines(`
    -V v2 --non-interactive list queues --columns name,queue_type
    -V v2 --table-style borderless streams list --columns name
    -V v2 definitions export_from_vhost --transformations exclude_runtime_parameters`)
  expect(queues.printed).toBe('qc classic\nqq quorum\ns  stream')
  expect(streams.printed).toBe('name\ns')
  expect(JSON.parse(exported.printed)).toMatchObject({
    queues: [{ name: 'qq' }, { arguments: { 'x-max-length': 5 } }, { arguments: { 'x-max-age': '1D' } }],
    exchanges: [{ name: 'x', type: 'topic', durable: true }],
    bindings: [{ routing_key: 'a/b.#', arguments: { k: 1 } }],
    policies: [{ priority: -1, definition: { 'member-placement-tag': 'az' } }],
    parameters: [],
  })
})

test.runIf(hasPython)('`export definitions` prints the definitions, as in version 2', () => {
  const [{ code, printed }] = runLines('export definitions')
  expect(code).toBe(0)
  expect(JSON.parse(printed).vhosts).toContainEqual({ name: '/' })
})

test.runIf(hasPython)('the health checks of version 2 pass on a healthy node', () => {
  const ran = runLines(`
    health_check local_alarms
    health_check cluster_wide_alarms
    health_check node_is_quorum_critical
    health_check port_listener --port ${port}
    health_check protocol_listener --protocol amqp`)
  expect(ran).toMatchObject(Array(5).fill({ code: 0, printed: 'health check passed' }))
})

test.runIf(hasPython)('the health check of deprecated features names those in use', () => {
  const [, checked] = runLines(`
    queues declare --name deprecated --durable false
    health_check deprecated_features_in_use
    queues delete --name deprecated`)
  expect(checked).toMatchObject({ code: 69, complaint: expect.stringContaining('transient_nonexcl_queues') })
})

test.runIf(hasPython)('every list of version 2 works', () => {
  const [{ printed }] = runLines('help subcommands')
  const lists = [...printed.split('version 2:')[1].matchAll(/rabbitmqadmin (list \w+|\w+ list\w*)/g)]
  expect(lists.length).toBeGreaterThan(30)
  const ran = runLines(lists.map(([, words]) => `--non-interactive ${words}`).join('\n'))
  expect(ran.filter(({ code }) => code !== 0)).toEqual([])
})

test.runIf(hasPython).each([
  ['queues declare', 2, '--name is required'],
  ['queues declare --name q --durable maybe', 2, '--durable takes true or false'],
  ['queues declare --name q --arguments [1]', 2, '--arguments takes a JSON object'],
  ['declare queue --name q durable=true', 2, 'unexpected argument durable=true'],
  ['users declare --name u', 2, 'either --password or --password-hash'],
  ['queues rebalance', 2, 'not supported'],
  ['definitions export -t strip_cmq_keys_from_policies', 2, 'not supported'],
  ['health_check port_listener --port 1', 69, 'No active listener'],
  ['-p wrong health_check local_alarms', 69, 'Access refused'],
  ['queues delete --name missing', 65, 'Not found'],
  ['definitions import --file {file}.missing', 65, 'No such file'],
])('`%s` exits with %i', (line, code, complaint) => {
  expect(runLines(line)).toMatchObject([{ code, complaint: expect.stringContaining(complaint) }])
})

test.runIf(hasPython)("version 2's configuration file applies, also to a list that is valid in both versions", () => {
  const conf = join(folder, 'toml')
  writeFileSync(
    conf,
    `\uFEFF[default]\r\nusername = "guest" # Local.\r\npassword = 'guest'\r\npath_prefix = "/api"\r\n`,
  )
  const ran = runLines(`-c ${conf} vhosts list\n-c ${conf} list vhosts`)
  expect(ran.map(({ code }) => code)).toEqual([0, 0])
})

test.runIf(hasPython).each([
  ['tls = true', {}, ''],
  ['tls = true\nusername = "guest"', {}, '-U http://127.0.0.1:{port}'],
  ['tls = true\nusername = "guest"', { RABBITMQADMIN_USE_TLS: 'false' }, ''],
  ['base_uri = "https://127.0.0.1"', {}, ''],
  ['', { RABBITMQADMIN_USE_TLS: 'y' }, '-U http://127.0.0.1:{port}'],
  ['ssl = True', { RABBITMQADMIN_USE_TLS: 'false' }, ''],
])('with the section %j, the variables %j and `%s`, no request is sent without TLS', (section, variables, flags) => {
  const conf = join(folder, 'tls')
  writeFileSync(conf, `\uFEFF[default]\n${section}\n`.replaceAll('\n', '\r\n'))
  const options = `-c ${conf} ${flags.replace('{port}', String(port))}`.trim()
  const ran = runLines(`${options} vhosts list\n${options} list vhosts`, variables)
  const refusal = { printed: '', complaint: expect.stringMatching(/Could not connect.*(?:SSL|EOF|reset)/) }
  expect(ran).toMatchObject([refusal, refusal])
})

test.runIf(hasPython).each([
  ['[default]\ntls = true\npassword = """secret"""', '', 'The value of password'],
  ['password = "secret"', '', 'line 1 is invalid'],
  ['[default]\npassword "secret"', '', 'line 2 is invalid'],
  ['[default]', ' --tls-cert-file client.pem', 'need --use-tls'],
])('the file %j with `%s` is refused without printing a password', (text, flags, reason) => {
  const conf = join(folder, 'invalid')
  writeFileSync(conf, text)
  const [{ code, complaint }] = runLines(`-c ${conf}${flags} vhosts list`)
  expect([code, complaint]).toEqual([2, expect.stringContaining(reason)])
  expect(complaint).not.toContain('secret')
})

test.runIf(hasPython)("version 2's variables do not apply to the syntax or the configuration file of version 1", () => {
  const conf = join(folder, 'ini')
  writeFileSync(conf, '[default]\nusername = guest\npassword = guest\n')
  const lines = ['list vhosts name', '-f tsv list vhosts', `-c ${conf} list vhosts`, 'list vhosts', 'vhosts list']
  const ran = runLines(lines.join('\n'), { RABBITMQADMIN_PASSWORD: 'wrong' })
  expect(ran.map(({ code }) => code)).toEqual([0, 0, 0, 1, 65])
})
