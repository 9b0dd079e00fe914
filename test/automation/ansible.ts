// Ansible's collection community.rabbitmq, with playbook.yml.
import { join } from 'node:path'
import { runTool, type Tool } from './tool.ts'

export const ANSIBLE: Tool = {
  debianPackages: ['ansible', 'python3-requests'],

  async apply(machine, { folder, isNewNode }) {
    const { node, httpPort } = machine
    const variables = {
      node,
      http_port: httpPort,
      is_new_node: isNewNode,
      ansible_python_interpreter: '/usr/bin/python3',
    }
    const playbook = join(import.meta.dirname, 'playbook.yml')
    const output = await runTool(
      machine,
      ['ansible-playbook', '--connection=local', '--inventory=localhost,', '-e', JSON.stringify(variables), playbook],
      { variables: { HOME: folder, ANSIBLE_HOME: folder, ANSIBLE_PIPELINING: '1' }, exitCodes: [0] },
    )
    return Array.from(output.matchAll(/^TASK \[(.+)\] \*+\nchanged:/gm), ([, task = '']) => task)
  },

  changes: {
    created: [
      ...['plugins', 'vhost', 'vhost limits', 'user', 'user limits', 'policy', 'parameter', 'global parameter'],
      ...['exchange', 'queue', 'binding'],
    ],
    repaired: ['user', 'policy', 'queue', 'binding'],
    onNewNode: ['plugins', 'drain', 'revive', 'post upgrade'],
  },
}
