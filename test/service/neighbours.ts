// The Debian packages on a machine that has other owners of their names and ports, above all Debian's RabbitMQ.
import assert from 'node:assert/strict'
import { passed } from '../containers/programs.ts'
import { Machine, type Site } from './machine.ts'
import { example } from './manual.ts'
import { ADD_ADMIN, bodiesOf, INSTALL_PACKAGE, mainPid, publishOrder, serviceState } from './service.ts'

/** The machines have no /sbin/init, without which the scripts of RabbitMQ's package neither start nor stop it. */
const INSTALL_RABBITMQ = 'apt-get install -qq --no-install-recommends rabbitmq-server\nsystemctl start rabbitmq-server'
/** The name, owner, mode, time and content of RabbitMQ's data and configuration. */
const RABBITMQ_FILES = 'tar --sort=name -cf - -C / etc/rabbitmq var/lib/rabbitmq | sha256sum'
const ADD_ADMIN_AS_IN_RABBITMQ = ADD_ADMIN.replaceAll('ctl ', 'rabbitmqctl ')

export async function checkNeighbours(site: Site): Promise<void> {
  const machine = await Machine.boot(site, 'neighbour')
  await checkRefusals(machine)
  await installBesideRabbitmq(machine)
  await replaceRabbitmq(machine)
  await returnToRabbitmq(machine)
  await machine.destroy()
}

async function checkRefusals(machine: Machine): Promise<void> {
  await machine.run('useradd --home-dir /srv/people/warren warren')
  await assert.rejects(machine.run(INSTALL_PACKAGE), /belongs to a login account/)
  // Configuration management makes such an account, whose home directory is in /home by default.
  await machine.run('userdel warren && useradd --system warren')

  await machine.run('systemd-run --unit other --socket-property ListenStream=5672 true')
  assert.match(await machine.run(INSTALL_PACKAGE), /another program listens on port 5672/)
  assert.equal(await serviceState(machine), 'disabled inactive')
  await machine.run('systemctl stop other.socket && apt-get remove -y warren')

  await machine.write('/usr/sbin/policy-rc.d', '#!/bin/sh\nexit 101\n')
  await machine.run(`chmod +x /usr/sbin/policy-rc.d\n${INSTALL_PACKAGE}`)
  assert.equal(await serviceState(machine), 'enabled inactive')
  await machine.run('rm /usr/sbin/policy-rc.d && apt-get remove -y warren')
  passed("the package takes neither a person's account nor a port in use, and obeys policy-rc.d")
}

async function installBesideRabbitmq(machine: Machine): Promise<void> {
  await machine.run(`apt-get update -qq\n${INSTALL_RABBITMQ}\n${ADD_ADMIN_AS_IN_RABBITMQ}`)
  await publishOrder(machine, 'in RabbitMQ')
  const pid = await mainPid(machine, 'rabbitmq-server')

  assert.match(await machine.run(INSTALL_PACKAGE), /RabbitMQ is installed/)
  assert.equal(await serviceState(machine), 'disabled inactive')
  await assert.rejects(machine.run(example('install.md', "RabbitMQ's command names")), /Remove RabbitMQ first/)
  await machine.run('apt-get purge -y warren')

  assert.equal(await mainPid(machine, 'rabbitmq-server'), pid)
  await expectRabbitmq(machine)
  passed('beside a running RabbitMQ, the service stays off and the command names are refused')
}

async function replaceRabbitmq(machine: Machine): Promise<void> {
  await machine.run('systemctl stop rabbitmq-server && apt-get remove -y rabbitmq-server')
  const files = await machine.run(RABBITMQ_FILES)
  await machine.run(example('install.md', 'Running as a systemd service'))
  await machine.run(example('install.md', "RabbitMQ's command names"))

  // Puppet runs the commands with this home directory.
  const run = (script: string): Promise<string> => machine.run(script, { HOME: '/tmp' })
  await run(ADD_ADMIN_AS_IN_RABBITMQ)
  await publishOrder(machine, 'in Warren')
  assert.deepEqual(await bodiesOf(machine.address, 'orders'), ['in Warren'])
  await run('rabbitmq-diagnostics check_running && rabbitmq-plugins enable rabbitmq_mqtt')
  assert.match(await run('rabbitmq-plugins list -e -m'), /^rabbitmq_mqtt$/m)
  assert.match(await run('rabbitmqadmin -f tsv list queues name'), /^orders$/m)

  await machine.run('systemctl disable --now warren')
  assert.equal(await machine.run(RABBITMQ_FILES), files)
  passed("after RabbitMQ's removal, its command names manage Warren, and its data and configuration stay unchanged")
}

async function returnToRabbitmq(machine: Machine): Promise<void> {
  await machine.run(`${INSTALL_RABBITMQ}\napt-get purge -y warren warren-rabbitmq-commands`)
  await expectRabbitmq(machine)
  assert.equal(await machine.run("find /usr/bin /usr/sbin -lname '*warren*'"), '')
  passed("RabbitMQ can be installed again over Warren's command names, and still has its message")
}

async function expectRabbitmq(machine: Machine): Promise<void> {
  // The machines have no documentation, so dpkg reports those files as missing.
  assert.equal(await machine.run("dpkg --verify rabbitmq-server | grep -v ' /usr/share/' || true"), '')
  assert.deepEqual(await bodiesOf(machine.address, 'orders'), ['in RabbitMQ'])
}
