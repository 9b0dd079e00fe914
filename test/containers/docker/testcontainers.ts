// Runs the image with Testcontainers for Node.js, also in the ways of its modules for Java, Go and Python.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { RabbitMQContainer } from '@testcontainers/rabbitmq'
import { connect } from 'amqplib'
import { type StartedTestContainer, Wait } from 'testcontainers'
import { passed, WAIT_MS } from '../programs.ts'
import { countMessages, logOf, MESSAGES, publish, withChannel } from './containers.ts'
import type { Engine } from './engine.ts'
import { IMAGE } from './image.ts'

export async function checkTestcontainers(engine: Engine, folder: string): Promise<void> {
  // The container that removes the others would have to be pulled.
  Object.assign(process.env, engine.environment, {
    TESTCONTAINERS_RYUK_DISABLED: 'true',
    TESTCONTAINERS_HOST_OVERRIDE: '127.0.0.1',
  })
  await checkDefaults(engine)
  await checkCustomFile(folder)
}

async function checkDefaults(engine: Engine): Promise<void> {
  const container = await new RabbitMQContainer(IMAGE).withStartupTimeout(WAIT_MS).start()
  const url = container.getAmqpUrl()
  await publish(url)
  assert.equal(await countMessages(url), MESSAGES)
  assert.match(await logOf(engine, container.getId()), /guest can log in from private addresses/)

  // The module for Java declares objects and enables plugins with these commands.
  await exec(container, 'rabbitmqadmin', 'declare', 'exchange', 'name=events', 'type=topic')
  await withChannel(url, (channel) => channel.checkExchange('events'))
  await exec(container, 'rabbitmq-plugins', 'enable', 'rabbitmq_stomp')
  await exec(container, 'nc', '-z', 'localhost', '61613')
  await container.stop()
  passed('Testcontainers starts the image; rabbitmqadmin and rabbitmq-plugins work in it')
}

/** The module for Go names its own configuration file and waits for the TLS listener. Python's chooses the port. */
async function checkCustomFile(folder: string): Promise<void> {
  const [key, certificate] = [join(folder, 'key.pem'), join(folder, 'certificate.pem')]
  const subject = ['-subj', '/CN=warren', '-addext', 'subjectAltName=IP:127.0.0.1']
  const files = ['-newkey', 'rsa:2048', '-nodes', '-keyout', key, '-out', certificate]
  execFileSync('openssl', ['req', '-x509', ...subject, ...files], { stdio: 'pipe' })
  const settings = ['listeners.ssl.default = 5671', 'ssl_options.certfile = /tls.crt', 'ssl_options.keyfile = /tls.key']
  const container = await new RabbitMQContainer(IMAGE)
    .withEnvironment({ RABBITMQ_CONFIG_FILE: '/etc/rabbitmq/custom.conf', RABBITMQ_NODE_PORT: '5673' })
    .withCopyContentToContainer([
      { target: '/etc/rabbitmq/custom.conf', content: settings.join('\n'), mode: 0o644 },
      { target: '/etc/rabbitmq/conf.d/20-limits.conf', content: 'channel_max = 7', mode: 0o644 },
      { target: '/tls.crt', content: readFileSync(certificate, 'utf8'), mode: 0o644 },
      { target: '/tls.key', content: readFileSync(key, 'utf8'), mode: 0o644 },
    ])
    .withWaitStrategy(Wait.forLogMessage('started TLS (SSL) listener on [::]:5671'))
    .withStartupTimeout(WAIT_MS)
    .start()

  const client = await connect(container.getAmqpsUrl(), { ca: [readFileSync(certificate)] })
  assert.equal(client.connection.channelMax, 7)
  await client.close()
  // This runs as root, and must find the port of a node that runs as rabbitmq.
  await exec(container, 'rabbitmq-diagnostics', 'check_running')
  await container.stop()
  passed('with another configuration file, port and TLS, conf.d applies and ctl finds the node')
}

async function exec(container: StartedTestContainer, ...command: string[]): Promise<void> {
  const { exitCode, output } = await container.exec(command)
  assert.equal(exitCode, 0, `${command.join(' ')}: ${output}`)
}
