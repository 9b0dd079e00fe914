import { expect, test } from 'vitest'
import { Jobs } from './jobs.ts'

function runningJobs(count: number): Jobs {
  const jobs = new Jobs()
  for (let started = 1; started <= count; started += 1) {
    const facts = { id: jobs.nextId('rabbit@a'), state: 'running', started }
    jobs.add({
      facts,
      stop: () => {
        facts.state = 'stopped'
      },
    })
  }
  return jobs
}

test('jobs are listed newest first', () => {
  expect(runningJobs(2).list()).toMatchObject([{ id: '2.rabbit@a' }, { id: '1.rabbit@a' }])
})

test('twenty jobs can run at once', () => {
  const jobs = runningJobs(20)
  expect(jobs.hasCapacity).toBe(false)

  jobs.stop('1.rabbit@a')
  expect(jobs.hasCapacity).toBe(true)
})
