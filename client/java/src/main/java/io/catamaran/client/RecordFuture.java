package io.catamaran.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The future of a record, or a stage that depends on it. It notices when the application takes the record's error: as an
 * exception, or with a callback that gets errors. Any other use leaves the failure to the producer's {@link Failures},
 * so in doubt it's reported twice. Thread-safe.
 */
final class RecordFuture<T> extends CompletableFuture<T> {
  private final RecordFuture<?> root; // the record's own

  // Only of the root.
  private volatile boolean hasErrorCallback;
  private volatile Failures.Run untaken; // null: the application has no error to take

  RecordFuture() {
    root = this;
  }

  private RecordFuture(RecordFuture<?> root) {
    this.root = root;
  }

  /** Gives the record its error. Call it at most once. */
  void fail(CatamaranException error, Failures failures) {
    Failures.Run run = failures.add(error);
    if (isDone()) return; // the application has canceled or completed it, so it never shows this error
    untaken = run;
    if (hasErrorCallback) take();
    completeExceptionally(error);
  }

  private synchronized void take() {
    if (untaken != null) untaken.take();
    untaken = null;
  }

  private <U> CompletableFuture<U> handled(CompletableFuture<U> stage) {
    root.hasErrorCallback = true;
    if (root.untaken != null) root.take();
    return stage;
  }

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    return new RecordFuture<>(root);
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    try {
      return super.get();
    } catch (ExecutionException e) {
      root.take();
      throw e;
    }
  }

  @Override
  public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
    try {
      return super.get(timeout, unit);
    } catch (ExecutionException e) {
      root.take();
      throw e;
    }
  }

  @Override
  public T join() {
    try {
      return super.join();
    } catch (CompletionException e) {
      root.take();
      throw e;
    }
  }

  @Override
  public T getNow(T valueIfAbsent) {
    try {
      return super.getNow(valueIfAbsent);
    } catch (CompletionException e) {
      root.take();
      throw e;
    }
  }

  @Override
  public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> fn) {
    return handled(super.exceptionally(fn));
  }

  @Override
  public CompletableFuture<T> whenComplete(BiConsumer<? super T, ? super Throwable> action) {
    // orTimeout and completeOnTimeout only cancel their timer this way. The application sees no error by that.
    if (action.getClass().getEnclosingClass() == CompletableFuture.class) return super.whenComplete(action);
    return handled(super.whenComplete(action));
  }

  @Override
  public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> action) {
    return handled(super.whenCompleteAsync(action));
  }

  @Override
  public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> action, Executor executor) {
    return handled(super.whenCompleteAsync(action, executor));
  }

  @Override
  public <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> fn) {
    return handled(super.handle(fn));
  }

  @Override
  public <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> fn) {
    return handled(super.handleAsync(fn));
  }

  @Override
  public <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> fn, Executor executor) {
    return handled(super.handleAsync(fn, executor));
  }
}
