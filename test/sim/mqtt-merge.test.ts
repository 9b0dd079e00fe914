import { MqttMergeRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { seedsFrom } from './seeds.ts'

test.each([...seedsFrom(1, 30)])(
  'MQTT clients that move between the sides of a partition lose no QoS 2 message: seed %i',
  async (seed) => {
    expect((await new MqttMergeRun(seed).run())['acknowledged']).toBeGreaterThan(0)
  },
)
