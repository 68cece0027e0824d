package io.catamaran.client;

import io.catamaran.v1.ClusterServiceGrpc;
import io.catamaran.v1.GetMetadataRequest;
import io.catamaran.v1.GetMetadataResponse;
import io.catamaran.v1.Topic;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Finds the topics of a member that don't exist: the broker just assigns nothing. It ends with its loop. */
final class TopicCheck {
  private static final long ANSWER_MS_MAX = 5_000;
  private static final long INTERVAL_MS = 60_000;

  private final Loop loop;
  private final Link<?, ?> link;
  private final Member member;
  private final long delayMs; // before the first check, and after one without an answer
  private final Consumer<String> onMissing;

  TopicCheck(Loop loop, Link<?, ?> link, Member member, long delayMs, Consumer<String> onMissing) {
    this.loop = loop;
    this.link = link;
    this.member = member;
    this.delayMs = delayMs;
    this.onMissing = onMissing;
  }

  void schedule() {
    loop.schedule(this::check, delayMs);
  }

  private void check() {
    Set<String> topics = member.unassignedTopics();
    Channel channel = link.workingChannel();
    if (topics.isEmpty() || channel == null) {
      schedule();
      return;
    }
    ClusterServiceGrpc.newStub(channel).withDeadlineAfter(ANSWER_MS_MAX, TimeUnit.MILLISECONDS)
        .getMetadata(GetMetadataRequest.newBuilder().addAllTopics(topics).build(), new StreamObserver<>() {
          @Override
          public void onNext(GetMetadataResponse answer) {
            for (Topic topic : answer.getTopicsList()) topics.remove(topic.getName());
          }

          @Override
          public void onError(Throwable failure) {
            schedule();
          }

          @Override
          public void onCompleted() {
            loop.execute(() -> topics.forEach(onMissing));
            loop.schedule(TopicCheck.this::check, INTERVAL_MS);
          }
        });
  }
}
