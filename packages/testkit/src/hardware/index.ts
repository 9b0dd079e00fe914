export { DegradableHardware, type HardwareFaults } from './degradable-hardware.ts'
export { Volume } from './volume.ts'
