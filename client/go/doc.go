// Package catamaran is a client for Catamaran, a distributed log.
//
// A [Producer] stores records, a [Consumer] reads them as a member of a consumer group, and [Admin] manages topics. A
// [Writer] stores records in transactions, and [Process] reads, processes and writes exactly once. A [QueueConsumer]
// takes the records of a queue, and [Work] runs a handler for each. All of them need only the address of one broker, and
// find the others. Errors of the brokers are of the type [*Error].
package catamaran
