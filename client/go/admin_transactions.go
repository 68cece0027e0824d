package catamaran

import (
	"context"
	"strings"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// TransactionInfo describes a writer or a transactional id of Kafka's protocol, and its newest transaction.
type TransactionInfo struct {
	ID          string
	IsWriter    bool          // False: it uses Kafka's protocol.
	State       string        // "empty", "open", "committing", "aborting", "committed" or "aborted".
	ProducerID  int64         // -1 for a writer without an unfinished transaction.
	Age         time.Duration // Of its oldest unfinished transaction. Negative: it has none.
	Timeout     time.Duration // An open transaction is aborted after this time.
	Sequence    int64         // Of a writer: its last committed sequence number.
	Coordinator int32         // The id of a broker.

	// Only from DescribeTransaction: what its unfinished transactions include.
	Partitions map[string][]int32 // By topic.
	Groups     []string
}

// Transactions returns the ids with an unfinished transaction, or all ids, sorted. If some coordinators can't be reached,
// it returns the ids of the others together with an error.
func (a *Admin) Transactions(ctx context.Context, includeFinished bool) ([]TransactionInfo, error) {
	ctx, cancel := withDefaultTimeout(ctx) // For all pages together.
	defer cancel()
	var all []TransactionInfo
	var incomplete error
	request := &v1.ListTransactionsRequest{IncludeFinished: includeFinished}
	for {
		page, err := call[v1.ListTransactionsResponse](ctx, a, request)
		if err != nil {
			return nil, err
		}
		all = append(all, convert(page.GetTransactions(), transactionFromProto)...)
		if page.GetIncomplete() != nil {
			incomplete = errorFromProto(page.GetIncomplete())
		}
		if request.PageToken = page.GetNextPageToken(); request.PageToken == "" {
			return all, incomplete
		}
	}
}

// DescribeTransaction describes one id. If the id isn't in use, the error has the reason UNKNOWN_TRANSACTION.
func (a *Admin) DescribeTransaction(ctx context.Context, id string) (TransactionInfo, error) {
	request := &v1.DescribeTransactionRequest{Id: id}
	answer, err := call[v1.DescribeTransactionResponse](ctx, a, request)
	if err != nil {
		return TransactionInfo{}, err
	}
	info := transactionFromProto(answer.GetTransaction())
	info.Partitions, info.Groups = map[string][]int32{}, answer.GetGroups()
	for _, topic := range answer.GetPartitions() {
		info.Partitions[topic.GetTopic()] = append(info.Partitions[topic.GetTopic()], topic.GetPartitions()...)
	}
	return info, nil
}

// AbortTransaction aborts the open transaction of an id. If none is open, the error has the reason
// INVALID_TRANSACTION_STATE. After an unknown outcome, the request isn't sent again: it could abort the id's next
// transaction.
func (a *Admin) AbortTransaction(ctx context.Context, id string) error {
	request := &v1.AbortTransactionRequest{Id: id}
	_, err := call[v1.AbortTransactionResponse](ctx, a, request)
	return err
}

func transactionFromProto(summary *v1.TransactionSummary) TransactionInfo {
	info := TransactionInfo{
		ID: summary.GetId(), IsWriter: summary.GetIsWriter(),
		State:      strings.ToLower(strings.TrimPrefix(summary.GetState().String(), "TRANSACTION_STATE_")),
		ProducerID: -1, Sequence: summary.GetSequence(), Coordinator: summary.GetCoordinatorBrokerId(),
		Age:     time.Duration(summary.GetAgeMs()) * time.Millisecond,
		Timeout: time.Duration(summary.GetTimeoutMs()) * time.Millisecond,
	}
	if producer := summary.GetProducer(); producer != nil {
		info.ProducerID = producer.GetProducerId()
	}
	return info
}
