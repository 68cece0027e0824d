/** A producer, a group consumer, transactions and administration for Catamaran. client/java/README.md has examples. */
package io.catamaran.client;
