import { expect, test } from 'vitest'
import { SimProcess } from '../process/sim-process.ts'
import { World } from './world.ts'

test.each(['within', 'after'])('a process that resumes %s skipped time receives its inputs in order', (when) => {
  const world = new World(1)
  const node = new SimProcess(world, 'a')
  const inputs: string[] = []
  node.start()
  node.stop()
  node.run(() => inputs.push(`first at ${world.nowMs}`))
  if (when === 'within') world.schedule(10, () => node.resume())
  node.afterTrue(20, () => inputs.push(`second at ${world.nowMs}`))

  world.skip(1_000)
  if (when === 'after') node.resume()
  world.run(2_000)
  expect(inputs).toEqual(['first at 1000', 'second at 1000'])
})
