export { Admin } from './admin.js';
export { Consumer } from './consumer.js';
export { CatamaranError } from './errors.js';
export { consume, produce } from './functions.js';
export { processRecords } from './process.js';
export { Producer } from './producer.js';
export { QueueConsumer } from './queue.js';
export { processQueue, RejectError } from './worker.js';
export { openWriter } from './writer.js';
