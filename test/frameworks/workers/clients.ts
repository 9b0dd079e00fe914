// The worker programs, and the message in which each expects a job.
import { randomUUID } from 'node:crypto'
import type { Options } from 'amqplib'
import { PYTHON } from '../celery/worker.ts'

export type ClientName = 'pika' | 'celery' | 'php'

interface Client {
  readonly debianPackages: readonly string[]
  command(queue: string): readonly string[]
  message(job: object): { readonly body: unknown; readonly properties?: Options.Publish }
}

export const CLIENTS: Readonly<Record<ClientName, Client>> = {
  pika: {
    debianPackages: ['python3-pika'],
    command: () => [PYTHON, 'pika_worker.py'],
    message: (job) => ({ body: job }),
  },
  celery: {
    debianPackages: ['celery'],
    // The default concurrency is the number of CPUs, with which the order of the jobs would depend on the machine.
    command: (queue) => [
      PYTHON,
      '-m',
      'celery',
      '-A',
      'celery_worker',
      'worker',
      '-c',
      '1',
      '-n',
      `${queue}@localhost`,
    ],
    // This is version 2 of Celery's message protocol: the arguments, the keyword arguments and the workflow.
    message: (job) => ({
      body: [[job], {}, {}],
      properties: { contentEncoding: 'utf-8', headers: { lang: 'py', task: 'work', id: randomUUID() } },
    }),
  },
  php: {
    debianPackages: ['php-amqplib', 'php-cli'],
    command: () => ['php', 'worker.php'],
    message: (job) => ({ body: job }),
  },
}
