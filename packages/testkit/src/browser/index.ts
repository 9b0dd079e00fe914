export * from './chromium.ts'
export * from './sample-shop.ts'
