package main

import (
	"context"
	"fmt"
	"slices"

	etcd "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// etcdConnection uses the generated stubs, as catamaranConnection does. A version is a mod_revision.
type etcdConnection struct{ etcd.KVClient }

func dialEtcd(address string) connection { return etcdConnection{etcd.NewKVClient(dialGrpc(address))} }

func etcdKey(key string) []byte { return []byte(*table + "/" + key) }

func etcdPut(key string) *etcd.RequestOp {
	return &etcd.RequestOp{Request: &etcd.RequestOp_RequestPut{RequestPut: &etcd.PutRequest{Key: etcdKey(key), Value: value}}}
}

func (c etcdConnection) get(ctx context.Context, key string) (int64, []byte, error) {
	response, err := c.Range(ctx, &etcd.RangeRequest{Key: etcdKey(key)})
	if len(response.GetKvs()) == 0 {
		return 0, nil, err
	}
	return response.Kvs[0].ModRevision, response.Kvs[0].Value, nil
}

func (c etcdConnection) swap(ctx context.Context, key string, version int64) (int64, error) {
	response, err := c.Txn(ctx, &etcd.TxnRequest{
		Compare: []*etcd.Compare{{
			Key: etcdKey(key), Target: etcd.Compare_MOD, Result: etcd.Compare_EQUAL,
			TargetUnion: &etcd.Compare_ModRevision{ModRevision: version},
		}},
		Success: []*etcd.RequestOp{etcdPut(key)},
	})
	if err == nil && !response.Succeeded {
		err = fmt.Errorf("%s doesn't have version %d", key, version)
	}
	return response.GetHeader().GetRevision(), err
}

func (c etcdConnection) create(ctx context.Context, keys []string) ([]int64, error) {
	var request etcd.TxnRequest
	for _, key := range keys {
		request.Success = append(request.Success, etcdPut(key))
	}
	response, err := c.Txn(ctx, &request)
	return slices.Repeat([]int64{response.GetHeader().GetRevision()}, len(keys)), err
}
